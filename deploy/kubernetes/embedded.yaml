# A web application with the embedded store. See docs/operate/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: shop-fleet
spec:
  clusterIP: None
  # No pod of a new fleet is ready until all three have met. Without this and "Parallel", the first would wait forever.
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: cluster, port: 9292 }
    - { name: akka, port: 9393 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  # These pods are the voters, so keep three. Scale with other pods.
  replicas: 3
  serviceName: shop-fleet
  podManagementPolicy: Parallel
  minReadySeconds: 10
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
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: ClusterActors__node, value: $(POD_NAME) }
            - { name: ClusterActors__host, value: $(POD_NAME).shop-fleet }
            - name: ClusterActors__clustersServer
              value: shop-0.shop-fleet:9292,shop-1.shop-fleet:9292,shop-2.shop-fleet:9292
            - { name: ClusterActors__dataDirectory, value: /data }
            - { name: ClusterActors__security__secretFile, value: /etc/shop/fleet }
          # A start can wait for the other pods.
          startupProbe:
            httpGet: { path: /alive, port: 8080 }
            periodSeconds: 2
            failureThreshold: 90
          # Never use /health here. It also fails for causes that a restart does not fix, such as a missing majority.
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
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /etc/shop, readOnly: true }
      volumes:
        - name: secret
          secret: { secretName: shop-fleet, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
