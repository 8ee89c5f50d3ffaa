{{- if not (include "clusteractors.postgreSql" .) }}
{{- $name := include "clusteractors.name" . }}
{{- range $role, $values := dict "manager" .Values.managers "worker" .Values.workers }}
{{- $isWorker := eq $role "worker" }}
{{- $current := lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" $name $role) }}
{{- if and (not $isWorker) $current (not (has (int $current.spec.replicas) (list 0 (int $values.replicas)))) }}
{{- fail (printf "managers.replicas must stay %d, because the managers are the fleet's voters." (int $current.spec.replicas)) }}
{{- end }}
{{- $checksum := print $.Values.settings "\n" $values.settings | sha256sum }}
{{- $preStopSeconds := $values.preStopSeconds | default 60 }}
{{- if $current }}
{{- /* Kubernetes refuses another claim template, but only after Helm has changed the other resources. */}}
{{- $claim := (first $current.spec.volumeClaimTemplates).spec }}
{{- if ne (include "clusteractors.bytes" $claim.resources.requests.storage) (include "clusteractors.bytes" $values.storage.size) }}
{{- fail (printf "%ss.storage.size is %s, but the StatefulSet %s-%s has %s, and Kubernetes cannot change that. Nothing was changed. Follow 'Enlarge the volumes' in the chart's README.md." $role $values.storage.size $name $role $claim.resources.requests.storage) }}
{{- end }}
{{- if ne ($claim.storageClassName | default "") ($values.storage.className | default "") }}
{{- fail (printf "%ss.storage.className must stay %q, because Kubernetes cannot change it in the StatefulSet %s-%s. Nothing was changed." $role ($claim.storageClassName | default "") $name $role) }}
{{- end }}
{{- /* Kubernetes would replace a ready manager while another one is down. A rollout that is stuck may be corrected. */}}
{{- $pod := $current.spec.template }}
{{- $restarts := or (ne (first $pod.spec.containers).image (include "clusteractors.image" $)) (ne (get $pod.metadata.annotations "checksum/settings") $checksum) }}
{{- $ready := $current.status.readyReplicas | default 0 | int }}
{{- $isLastMajority := and (lt $ready (int $values.replicas)) (eq $ready (div $values.replicas 2 | add1 | int)) }}
{{- if and (not $isWorker) $restarts $isLastMajority (eq (toString $current.status.currentRevision) (toString $current.status.updateRevision)) (not $values.upgradeWithoutMajority) }}
{{- fail (printf "Only %d of %d managers are ready, so the fleet would have no leader while one of them restarts. Nothing was changed. Repair the others first, or set managers.upgradeWithoutMajority." $ready (int $values.replicas)) }}
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-{{ $role }}
  labels:
    {{- include "clusteractors.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
{{- if $isWorker }}
{{- include "clusteractors.scale" $ }}
{{- else }}
spec:
  replicas: {{ int $values.replicas }}
{{- end }}
  serviceName: {{ $name }}-nodes
  # Voters must meet before their first election, and a worker may need its replicas to start. Updates still go pod by pod.
  podManagementPolicy: Parallel
  # Only some versions of Kubernetes honour this during an update. The readiness probe makes a rollout safe.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "clusteractors.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
  template:
    metadata:
      labels:
        {{- include "clusteractors.selector" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $role }}
      annotations:
        checksum/settings: {{ quote $checksum }}
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- if $isWorker }}
      serviceAccountName: {{ $name }}-worker
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      terminationGracePeriodSeconds: {{ add $preStopSeconds 45 }}
      {{- include "clusteractors.pod" (dict "root" $ "role" $role "values" $values) | nindent 6 }}
      containers:
        - name: node
          {{- include "clusteractors.container" (dict "root" $ "role" $role "values" $values) | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: ClusterActors__node, value: $(POD_NAME) }
            - { name: ClusterActors__host, value: $(POD_NAME).{{ include "clusteractors.domain" $ }} }
            - { name: ClusterActors__clustersRole, value: {{ ternary "1" "2" $isWorker | quote }} }
            - { name: ClusterActors__clustersServer, value: {{ include "clusteractors.managers" $ | quote }} }
            {{- if and $isWorker $values.publicAddress }}
            - { name: ClusterActors__publicAddress, value: {{ $values.publicAddress | replace "{pod}" "$(POD_NAME)" | quote }} }
            {{- else if and $isWorker $.Values.ingress.enabled }}
            - { name: ClusterActors__publicAddress, value: "{{ include "clusteractors.scheme" $ }}://$(POD_NAME).{{ include "clusteractors.ingressHost" $ }}/" }
            {{- end }}
            # For the hooks, and for commands in "kubectl exec".
            - { name: CLUSTERACTORS_SECRET_FILE, value: /etc/clusteractors/secrets/operator }
            {{- with $values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          lifecycle:
            {{- if $isWorker }}
            postStart:
              exec:
                command: {{ include "clusteractors.hook" (dict "root" $ "hook" "post-start" "seconds" 300) }}
            preStop:
              exec:
                command: {{ include "clusteractors.hook" (dict "root" $ "hook" "pre-stop" "seconds" $preStopSeconds) }}
            {{- else }}
            preStop:
              exec:
                command: {{ include "clusteractors.hook" (dict "root" $ "hook" "pre-stop --voter" "seconds" $preStopSeconds "managers" "127.0.0.1:9292") }}
            {{- end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: settings, mountPath: /etc/clusteractors/settings, readOnly: true }
            - { name: secrets, mountPath: /etc/clusteractors/secrets, readOnly: true }
            {{- with $values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- include "clusteractors.volumes" (dict "root" $ "values" $values) | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote $values.storage.size }}
---
{{ include "clusteractors.budget" (dict "root" $ "role" $role) }}
{{- end }}
{{- end }}
