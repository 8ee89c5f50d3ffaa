{{/*
The field "replicas" of the workers, or nothing if an autoscaler sets it.

A rollback applies the field as its revision has it, and Kubernetes takes a field that disappears for 1. So no revision may have the
autoscaler's count, and the field must never return once it has gone. The annotation "clusteractors/replicas" records that it has.
*/}}
{{- define "clusteractors.replicas" -}}
{{- $isOnPostgreSql := include "clusteractors.postgreSql" . | empty | not -}}
{{- $name := printf "%s-%s" (include "clusteractors.name" .) (ternary "instance" "worker" $isOnPostgreSql) -}}
{{- $current := lookup "apps/v1" (ternary "Deployment" "StatefulSet" $isOnPostgreSql) .Release.Namespace $name -}}
{{- $hasGone := dig "metadata" "annotations" "clusteractors/replicas" "" $current -}}
{{- $isScaled := false -}}
{{- $isServerSide := false -}}
{{- range dig "metadata" "managedFields" list $current -}}
{{- $isScaled = or $isScaled (eq (get . "subresource") "scale") -}}
{{- $isServerSide = or $isServerSide (and (eq .operation "Apply") (hasKey (dig "fieldsV1" "f:spec" dict .) "f:selector")) -}}
{{- end -}}
{{- if not .Values.autoscaling.enabled -}}
  {{- /* An autoscaler cannot scale to 0, or from 0. */ -}}
  {{- if not (and $hasGone (int .Values.workers.replicas)) }}{{ int .Values.workers.replicas }}{{ end -}}
{{- else if not $current -}}
  {{- /* The StatefulSet may have been deleted without its pods. */ -}}
  {{- with include "clusteractors.runningWorkers" . | int }}{{ . }}{{ end -}}
{{- else if $hasGone -}}
{{- else if not $isScaled -}}
  {{- /* The count is still Helm's own, and would disappear with the field. */ -}}
  {{- int $current.spec.replicas -}}
{{- else if and .Release.IsUpgrade (not $isServerSide) -}}
  {{- fail (printf "The last revision of %s has a number of workers, and Helm would stop all but one when the chart leaves that number to the autoscaler. Nothing was changed. Follow 'Autoscaling' in the chart's README.md." .Release.Name) -}}
{{- end -}}
{{- end }}

{{/* The annotation and the start of the spec of the workers' StatefulSet or Deployment. */}}
{{- define "clusteractors.scale" -}}
{{- with include "clusteractors.replicas" . }}
spec:
  replicas: {{ . }}
{{- else }}
  annotations:
    clusteractors/replicas: autoscaler
spec:
{{- end }}
{{- end }}
