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

{{/* Not empty if the fleet runs on PostgreSQL. The values of an older release lack the section. */}}
{{- define "clusteractors.postgreSql" -}}
{{ (.Values.postgreSql).existingSecret | default "" }}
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

{{/* The highest ordinal of a worker's pod that exists now, plus one. It is 0 for a tool that only renders the chart. */}}
{{- define "clusteractors.runningWorkers" -}}
{{- $count := 0 -}}
{{- $prefix := printf "%s-worker-" (include "clusteractors.name" .) -}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
{{- if regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name -}}
{{- $count = trimPrefix $prefix .metadata.name | atoi | add1 | max $count -}}
{{- end -}}
{{- end -}}
{{- $count -}}
{{- end }}

{{/* The number of workers that need an address. A worker that is being scaled in keeps it while its clients move. */}}
{{- define "clusteractors.addresses" -}}
{{- $wanted := ternary .Values.autoscaling.maxReplicas .Values.workers.replicas .Values.autoscaling.enabled -}}
{{ if include "clusteractors.postgreSql" . }}0{{ else }}{{ max $wanted (.Values.workers.addresses | default 0) (include "clusteractors.runningWorkers" .) }}{{ end }}
{{- end }}

{{/* A quantity such as 1.5Gi in bytes. Kubernetes stores it with another unit than it was given. */}}
{{- define "clusteractors.bytes" -}}
{{- $units := dict "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "m" 1e-3 -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{ mulf (trimSuffix $unit .) (get $units $unit | default 1) | ceil | int64 }}
{{- end }}

{{- define "clusteractors.ingressHost" -}}
{{ required "ingress.host is required if ingress.enabled is true." .Values.ingress.host }}
{{- end }}

{{- define "clusteractors.scheme" -}}
{{ ternary "ws" "wss" (empty .Values.ingress.tlsSecret) }}
{{- end }}

{{- define "clusteractors.image" -}}
{{- $repository := required "image.repository is required. Build docker/Dockerfile and push the image to your registry." .Values.image.repository -}}
{{ printf "%s:%v" $repository (.Values.image.tag | default .Chart.AppVersion) }}
{{- end }}

{{/* The command of a lifecycle hook. Kubernetes expands no variables there, so a shell does. */}}
{{- define "clusteractors.hook" -}}
{{- $managers := .managers | default (include "clusteractors.managers" .root) | replace "," " --manager " -}}
{{ list "sh" "-c" (printf "exec clusteractors kubernetes %s \"$POD_NAME\" --timeout %ds --manager %s" .hook (int .seconds) $managers) | toJson }}
{{- end }}
