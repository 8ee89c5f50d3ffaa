{{- if not .Values.existingSecret }}
{{- $current := lookup "v1" "Secret" .Release.Namespace (include "clusteractors.secret" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "clusteractors.secret" . }}
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
data:
  {{- range $key := list "fleet" "operator" "viewer" }}
  {{ $key }}: {{ dig "data" $key (randAlphaNum 43 | b64enc) $current | quote }}
  {{- with dig "data" (printf "%s-next" $key) "" $current }}
  {{ $key }}-next: {{ quote . }}
  {{- end }}
  {{- end }}
{{- end }}
