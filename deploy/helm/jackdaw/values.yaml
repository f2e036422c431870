# Default values. See docs/kubernetes.md.

nameOverride: ''
fullnameOverride: ''
# Labels and annotations for every object.
commonLabels: {}
commonAnnotations: {}
clusterDomain: cluster.local

image:
  registry: ''
  repository: jackdaw
  # Defaults to the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
  # Names of image pull secrets.
  pullSecrets: []

# Number of brokers. Brokers must be drained before it is reduced; see scaleDown.
replicaCount: 3
# Number of brokers that are also controllers: 1, 3 or 5. It cannot be changed later.
voters: 3

# Broker configs for server.properties. A change triggers a rolling restart.
config: {}
#  log.retention.hours: 72
#  message.max.bytes: 2097152

# A secret whose entries the config can reference as ${directory:/run/secrets/jackdaw/own:KEY}.
existingSecret: ''

listeners:
  client:
    # PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. SASL requires `auth`, and SSL requires `tls`.
    protocol: PLAINTEXT

auth:
  # A secret with the keys admin-password and broker-password. By default, the chart generates random passwords.
  existingSecret: ''

tls:
  # A secret with tls.crt, tls.key and ca.crt, in cert-manager's format. docs/kubernetes.md lists the required DNS names.
  secretName: ''
  # Has cert-manager issue the certificate into that secret.
  issuerRef: {}
  #  name: my-issuer
  #  kind: ClusterIssuer

# External access, through one service per broker.
external:
  enabled: false
  # NodePort, LoadBalancer or ClusterIP.
  type: NodePort
  # Broker N is advertised as `hosts[N]`, or as `<name>-N.<domain>`.
  domain: ''
  hosts: []
  # One node port per broker, for NodePort. With other service types, all brokers use `port`.
  nodePorts: []
  port: 9095
  annotations: {}

persistence:
  enabled: true
  size: 20Gi
  storageClass: ''
  accessModes: [ReadWriteOnce]
  annotations: {}
  # What happens to the volumes of removed brokers.
  whenDeleted: Retain
  whenScaled: Retain

resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 1Gi

# Without `drain`, reducing replicaCount fails while the brokers to be removed still have replicas.
scaleDown:
  drain: false
  timeoutSeconds: 3600

# Topics and users to create on each install and upgrade. Existing ones are never changed or deleted.
topics: []
#  - name: orders
#    partitions: 6
#    replicationFactor: 3
#    config: { retention.ms: 86400000 }
users: []
#  - name: billing
#    passwordSecret: { name: billing-login, key: password }
#    produce: [orders]
#    consume: [{ topic: orders, group: billing }]

# Maximum number of brokers that node drains may stop at once.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

rack:
  # Uses the pod label topology.kubernetes.io/zone as the rack. Pods have this label since Kubernetes 1.35.
  enabled: false

metrics:
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # A Grafana dashboard in a ConfigMap, which Grafana's sidecar finds by these labels.
  dashboards:
    enabled: false
    labels: { grafana_dashboard: '1' }

networkPolicy:
  enabled: false
  # Peers that may reach the client listener. Defaults to all pods.
  clients: []

console:
  # on, read-only or off.
  mode: ''

serviceAccount:
  create: true
  name: ''
  annotations: {}

podAnnotations: {}
podLabels: {}
priorityClassName: ''
nodeSelector: {}
tolerations: []
affinity: {}
# By default, brokers are spread across nodes and zones where possible.
topologySpreadConstraints: []
terminationGracePeriodSeconds: 60
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
