apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "clusteractors.name" . }}-settings
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
data:
  {{- $isOnPostgreSql := include "clusteractors.postgreSql" . | empty | not }}
  {{- range $role, $values := ternary (dict "instance" .Values.workers) (dict "manager" .Values.managers "worker" .Values.workers) $isOnPostgreSql }}
  {{ $role }}.hocon: |
    clusterActors.security.anonymousView = off
    {{- $.Values.settings | nindent 4 }}
    {{- $values.settings | nindent 4 }}
    # The pod's ports, probes and volumes depend on these settings.
    clusterActors {
      bind = any
      port = [9090]
      clustersPort = 9292
      akkaPort = 9393
      {{- if not $isOnPostgreSql }}
      dataDirectory = /data
      {{- end }}
      http { enabled = on, host = "::", port = 9280 }
      security {
        secretFile = /etc/clusteractors/secrets/fleet
        operatorSecretFile = /etc/clusteractors/secrets/operator
        viewerSecretFile = /etc/clusteractors/secrets/viewer
        secondSecretFile = /etc/clusteractors/secrets/fleet-next
        secondOperatorSecretFile = /etc/clusteractors/secrets/operator-next
        secondViewerSecretFile = /etc/clusteractors/secrets/viewer-next
      }
    }
  {{- end }}
