# A web application on PostgreSQL. See docs/operate/kubernetes.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  minReadySeconds: 10
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # The preStop pause, Kestrel's 30 s for open requests, and 45 s for the handover. An earlier kill counts as a crash.
      terminationGracePeriodSeconds: 80
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: shop }
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop
          image: registry.example.com/shop:1.0
          env:
            - name: ConnectionStrings__fleet
              valueFrom: { secretKeyRef: { name: shop-database, key: connectionString } }
            - name: ClusterActors__host
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: ClusterActors__clustersPort, value: "9292" }
            - { name: ClusterActors__akkaPort, value: "9393" }
            - { name: ClusterActors__security__secretFile, value: /etc/shop/fleet }
          startupProbe:
            httpGet: { path: /alive, port: 8080 }
            periodSeconds: 2
            failureThreshold: 90
          # Never use /health here. It also fails for causes that a restart does not fix, such as a missing leader.
          livenessProbe:
            httpGet: { path: /alive, port: 8080 }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health, port: 8080 }
            periodSeconds: 3
            timeoutSeconds: 2
          lifecycle:
            # Lets the pod's removal from the Service reach your Ingress.
            preStop:
              sleep: { seconds: 5 }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: secret, mountPath: /etc/shop, readOnly: true }
      volumes:
        - name: secret
          secret: { secretName: shop-fleet, defaultMode: 0440 }
