{{- $name := include "clusteractors.name" . }}
{{- $isOnPostgreSql := include "clusteractors.postgreSql" . | empty | not }}
{{- /* The new fleet would start empty, and Helm would delete the old one before its data is exported. */}}
{{- if lookup "apps/v1" (ternary "StatefulSet" "Deployment" $isOnPostgreSql) .Release.Namespace (printf "%s-%s" $name (ternary "manager" "instance" $isOnPostgreSql)) }}
{{- fail "A release cannot move to or from PostgreSQL. Nothing was changed. Install a second release, and move the data with 'backup export' and 'backup import'." }}
{{- end }}
{{- if $isOnPostgreSql }}
{{- $values := .Values.workers }}
{{- if $values.publicAddress }}
{{- fail "workers.publicAddress needs pods with stable names. On PostgreSQL, clients connect to one Service or to ingress.host." }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-instance
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
    app.kubernetes.io/component: instance
{{- include "clusteractors.scale" . }}
  minReadySeconds: 10
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels:
      {{- include "clusteractors.selector" . | nindent 6 }}
      app.kubernetes.io/component: instance
  template:
    metadata:
      labels:
        {{- include "clusteractors.selector" . | nindent 8 }}
        app.kubernetes.io/component: instance
      annotations:
        checksum/settings: {{ print .Values.settings "\n" $values.settings | sha256sum | quote }}
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 50
      {{- include "clusteractors.pod" (dict "root" . "role" "instance" "values" $values) | nindent 6 }}
      containers:
        - name: node
          {{- include "clusteractors.container" (dict "root" . "role" "instance" "values" $values) | nindent 10 }}
          env:
            - name: ClusterActors__host
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - name: ClusterActors__postgreSql__connectionString
              valueFrom: { secretKeyRef: { name: {{ quote .Values.postgreSql.existingSecret }}, key: {{ .Values.postgreSql.key | default "connectionString" | quote }} } }
            {{- with .Values.postgreSql.schema }}
            - { name: ClusterActors__postgreSql__schema, value: {{ quote . }} }
            {{- end }}
            {{- if .Values.ingress.enabled }}
            - { name: ClusterActors__publicAddress, value: "{{ include "clusteractors.scheme" . }}://{{ include "clusteractors.ingressHost" . }}/" }
            {{- end }}
            # For commands in "kubectl exec".
            - { name: CLUSTERACTORS_SECRET_FILE, value: /etc/clusteractors/secrets/operator }
            # The runtime's diagnostics need a writable /tmp.
            - { name: DOTNET_EnableDiagnostics, value: "0" }
            {{- with $values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          lifecycle:
            # The Service stops sending new clients meanwhile.
            preStop:
              exec:
                command: [sleep, "5"]
          volumeMounts:
            - { name: settings, mountPath: /etc/clusteractors/settings, readOnly: true }
            - { name: secrets, mountPath: /etc/clusteractors/secrets, readOnly: true }
            {{- with $values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "clusteractors.volumes" (dict "root" . "values" $values) | nindent 8 }}
---
{{ include "clusteractors.budget" (dict "root" . "role" "instance") }}
{{- end }}
