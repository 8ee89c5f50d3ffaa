{{/* The prefix of all names. A pod's name is its node id and a DNS label, so the prefix must be short. */}}
{{- define "clusteractors.name" -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) -}}
{{- fail "The release name must start with a letter and have at most 40 lower-case letters, digits and dashes." -}}
{{- end -}}
{{- .Release.Name -}}
{{- end }}

{{- define "clusteractors.selector" -}}
app.kubernetes.io/name: clusteractors
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "clusteractors.labels" -}}
{{ include "clusteractors.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "clusteractors.secret" -}}
{{ .Values.existingSecret | default (printf "%s-secrets" (include "clusteractors.name" .)) }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "clusteractors.domain" -}}
{{ include "clusteractors.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The cluster addresses of the managers, separated by commas. */}}
{{- define "clusteractors.managers" -}}
{{- range $ordinal := until (int .Values.managers.replicas) -}}
{{ if $ordinal }},{{ end }}{{ include "clusteractors.name" $ }}-manager-{{ $ordinal }}.{{ include "clusteractors.domain" $ }}:9292
{{- end -}}
{{- end }}

{{/* The number of workers that may exist. */}}
{{- define "clusteractors.maxWorkers" -}}
{{ ternary .Values.autoscaling.maxReplicas .Values.workers.replicas .Values.autoscaling.enabled | int }}
{{- end }}

{{- define "clusteractors.ingressHost" -}}
{{ required "ingress.host is required if ingress.enabled is true." .Values.ingress.host }}
{{- end }}

{{- define "clusteractors.scheme" -}}
{{ ternary "ws" "wss" (empty .Values.ingress.tlsSecret) }}
{{- end }}

{{/* The command of a worker's lifecycle hook. Kubernetes expands no variables there, so a shell does. */}}
{{- define "clusteractors.hook" -}}
{{- $managers := include "clusteractors.managers" .root | replace "," " --manager " -}}
{{ list "sh" "-c" (printf "exec clusteractors kubernetes %s \"$POD_NAME\" --timeout %ds --manager %s" .hook (int .seconds) $managers) | toJson }}
{{- end }}
