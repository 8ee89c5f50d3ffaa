{{/* What the StatefulSets and the Deployment share. Each takes "root", "role" and the "values" of that role. */}}

{{- define "clusteractors.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
affinity:
  {{- if .values.affinity }}
  {{- toYaml .values.affinity | nindent 2 }}
  {{- else }}
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "clusteractors.selector" .root | nindent 14 }}
              app.kubernetes.io/component: {{ .role }}
  {{- end }}
{{- end }}

{{- define "clusteractors.container" -}}
image: {{ include "clusteractors.image" .root | quote }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
args: [run, --config, /etc/clusteractors/settings/{{ .role }}.hocon, --env]
ports:
  - { name: clients, containerPort: 9090 }
  - { name: cluster, containerPort: 9292 }
  - { name: akka, containerPort: 9393 }
  - { name: http, containerPort: 9280 }
startupProbe:
  httpGet: { path: /livez, port: http }
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 90
livenessProbe:
  httpGet: { path: /livez, port: http }
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: { path: /readyz, port: http }
  periodSeconds: 2
  timeoutSeconds: 5
resources: {{ toJson .values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "clusteractors.volumes" -}}
- { name: settings, configMap: { name: {{ include "clusteractors.name" .root }}-settings } }
- { name: secrets, secret: { secretName: {{ include "clusteractors.secret" .root | quote }}, defaultMode: 288 } } # 0440
{{- with .values.volumes }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end }}

{{- define "clusteractors.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "clusteractors.name" .root }}-{{ .role }}
  labels:
    {{- include "clusteractors.labels" .root | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "clusteractors.selector" .root | nindent 6 }}
      app.kubernetes.io/component: {{ .role }}
{{- end }}
