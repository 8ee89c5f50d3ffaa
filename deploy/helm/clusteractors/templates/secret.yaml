{{- /*
A rollback applies the manifests of an earlier revision, so the Secret is a hook, which only an installation or an upgrade runs.
The hook runs once. If an earlier chart has the Secret in its manifest, the hook replaces it with a copy that Helm does not delete.
*/}}
{{- $current := lookup "v1" "Secret" .Release.Namespace (include "clusteractors.secret" .) }}
{{- if not (or .Values.existingSecret (dig "metadata" "annotations" "helm.sh/hook" "" $current)) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "clusteractors.secret" . }}
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/resource-policy: keep
    # With these, an upgrade to an earlier chart can take the Secret back.
    meta.helm.sh/release-name: {{ quote .Release.Name }}
    meta.helm.sh/release-namespace: {{ quote .Release.Namespace }}
{{- $data := dig "data" dict $current }}
{{- range $key := list "fleet" "operator" "viewer" }}
{{- $_ := set $data $key (get $data $key | default (randAlphaNum 43 | b64enc)) }}
{{- end }}
data: {{ toJson $data }}
{{- end }}
