# README.md describes this chart.

image:
  # Required. Build the image with docker/Dockerfile, add your handler, and push it to your registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# HOCON for all nodes, such as "clusterActors.worker.handler = chat". The chart sets the roles, addresses, ports and secrets.
settings: ""

# A Secret with the keys "fleet", "operator" and "viewer". If this is empty, the chart creates one with random values.
# The optional keys "fleet-next", "operator-next" and "viewer-next" hold second secrets during a rotation.
existingSecret: ""

clusterDomain: cluster.local

# Runs the fleet on PostgreSQL, as one Deployment of identical instances without disks. The section "workers" then describes them,
# except for its addresses, publicAddress, preStopSeconds and storage. The section "managers" is not used.
postgreSql:
  # The Secret with the connection string. If this is empty, the fleet has its own voters and disks. A release cannot switch.
  existingSecret: ""
  key: connectionString
  # Fleets that share a database need a schema each. Default: clusteractors.
  schema: ""

managers:
  # The managers are the voters. Their number cannot change after the installation.
  replicas: 3
  # HOCON for the managers only.
  settings: ""
  # How long a stopping pod may wait until the other managers are a majority without it. The shutdown gets 45 seconds more.
  preStopSeconds: 60
  # Whether to restart the managers although so few are ready that the fleet has no leader meanwhile.
  upgradeWithoutMajority: false
  storage:
    size: 1Gi
    className: ""
  # The Service at which clients ask for a worker.
  service:
    type: ClusterIP
    annotations: {}
  resources:
    requests: { cpu: 100m, memory: 256Mi }
  # Added to the container and the pod, for example for certificates and your handler's configuration.
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # Default: prefer a different machine for each pod.
  affinity: {}

workers:
  # Ignored if autoscaling is enabled.
  replicas: 3
  # The least number of workers that have a Service and an Ingress rule. Helm keeps those of running pods by itself.
  # With a tool that only renders the chart, set this to the old number of replicas while you scale in.
  addresses: 0
  # HOCON for the workers only.
  settings: ""
  # The address at which clients reach a worker. {pod} is replaced by the name of its pod, which is also the name of its Service.
  # Default: the worker's host in the Ingress, or else its name inside the cluster.
  publicAddress: ""
  # How long a stopping pod may take to move its data away. The shutdown itself gets 45 seconds more.
  preStopSeconds: 600
  # To change the size later, see the chart's README.md.
  storage:
    size: 10Gi
    className: ""
  # Each worker has its own Service.
  service:
    type: ClusterIP
    annotations: {}
  resources:
    requests: { cpu: 500m, memory: 512Mi }
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}

# Publishes the managers at HOST, and each worker at POD.HOST.
ingress:
  enabled: false
  host: ""
  className: ""
  annotations: {}
  # A TLS Secret for HOST and *.HOST. Without it, clients use ws:// instead of wss://.
  tlsSecret: ""

# Requires the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# Scales the workers on the metric clusteractors_client_count, which an adapter must publish in the custom metrics API.
autoscaling:
  enabled: false
  minReplicas: 3
  maxReplicas: 10
  # Keep this well below worker.maxClientCount, so that the others can take the clients of a lost worker.
  clientsPerWorker: 6000
