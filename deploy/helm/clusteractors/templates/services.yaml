{{- $name := include "clusteractors.name" . }}
# Gives each pod a DNS name. Nodes must reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "clusteractors.selector" . | nindent 4 }}
  ports:
    - { name: cluster, port: 9292, targetPort: cluster }
    - { name: akka, port: 9393, targetPort: akka }
    - { name: http, port: 9280, targetPort: http }
{{- $isOnPostgreSql := include "clusteractors.postgreSql" . | empty | not }}
{{- $entry := ternary "instance" "manager" $isOnPostgreSql }}
{{- $service := ternary .Values.workers.service .Values.managers.service $isOnPostgreSql }}
---
# Clients ask for a worker here. On PostgreSQL, they stay on the instance that they reach.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $entry }}
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
    app.kubernetes.io/component: {{ $entry }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  selector:
    {{- include "clusteractors.selector" . | nindent 4 }}
    app.kubernetes.io/component: {{ $entry }}
  ports:
    - { name: clients, port: 9090, targetPort: clients }
{{- range $ordinal := until (include "clusteractors.addresses" . | int) }}
---
# A draining worker is not ready, but its clients must stay connected.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-worker-{{ $ordinal }}
  labels:
    {{- include "clusteractors.labels" $ | nindent 4 }}
    app.kubernetes.io/component: worker
  annotations: {{ toJson $.Values.workers.service.annotations | replace "{pod}" (printf "%s-worker-%d" $name $ordinal) }}
spec:
  type: {{ $.Values.workers.service.type }}
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-worker-{{ $ordinal }}
  ports:
    - { name: clients, port: 9090, targetPort: clients }
{{- end }}
