{{- if .Values.ingress.enabled }}
{{- $name := include "clusteractors.name" . }}
{{- $host := include "clusteractors.ingressHost" . }}
{{- $isOnPostgreSql := include "clusteractors.postgreSql" . | empty | not }}
{{- $services := dict $host (printf "%s-%s" $name (ternary "instance" "manager" $isOnPostgreSql)) }}
{{- range $ordinal := until (include "clusteractors.addresses" . | int) }}
{{- $pod := printf "%s-worker-%d" $name $ordinal }}
{{- $_ := set $services (printf "%s.%s" $pod $host) $pod }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}-clients
  labels:
    {{- include "clusteractors.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - hosts: {{ ternary (list $host) (list $host (printf "*.%s" $host)) $isOnPostgreSql | toJson }}
      secretName: {{ quote . }}
  {{- end }}
  rules:
    {{- range $address, $service := $services }}
    - host: {{ quote $address }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: {{ $service }}, port: { name: clients } }
    {{- end }}
{{- end }}
