{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "clusteractors.name" . }}-nodes
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "clusteractors.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      interval: {{ quote .Values.serviceMonitor.interval }}
      authorization:
        credentials: { name: {{ include "clusteractors.secret" . | quote }}, key: viewer }
      # The shipped alert rules expect one job per fleet, with a name that starts with "cluster-actors".
      relabelings:
        - { action: replace, targetLabel: job, replacement: cluster-actors-{{ .Release.Namespace }}-{{ .Release.Name }} }
{{- end }}
