{{- if or .Values.autoscaling.enabled (not (include "clusteractors.replicas" .)) }}
{{- /* After autoscaling has been turned off, the autoscaler holds workers.replicas. _replicas.tpl says why. */}}
{{- $min := ternary .Values.autoscaling.minReplicas .Values.workers.replicas .Values.autoscaling.enabled | int }}
{{- $max := ternary .Values.autoscaling.maxReplicas .Values.workers.replicas .Values.autoscaling.enabled | int }}
{{- if gt $min $max }}
{{- fail "autoscaling.minReplicas must not exceed autoscaling.maxReplicas." }}
{{- end }}
{{- $isOnPostgreSql := include "clusteractors.postgreSql" . | empty | not }}
{{- $target := printf "%s-%s" (include "clusteractors.name" .) (ternary "instance" "worker" $isOnPostgreSql) }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $target }}
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: {{ ternary "Deployment" "StatefulSet" $isOnPostgreSql }}, name: {{ $target }} }
  minReplicas: {{ $min }}
  maxReplicas: {{ $max }}
  metrics:
    - type: Pods
      pods:
        metric: { name: clusteractors_client_count }
        target: { type: AverageValue, averageValue: {{ int .Values.autoscaling.clientsPerWorker | quote }} }
  behavior:
    # Remove one worker at a time, and give it time to move its data. Kubernetes allows a period of at most 30 minutes.
    scaleDown:
      stabilizationWindowSeconds: 600
      policies:
        - { type: Pods, value: 1, periodSeconds: {{ ternary 60 (min 1800 (add .Values.workers.preStopSeconds 45)) $isOnPostgreSql }} }
{{- end }}
