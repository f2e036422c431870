# Default values. See docs/operate/kubernetes.md.

nameOverride: ''
fullnameOverride: ''
# Labels and annotations for every object.
commonLabels: {}
commonAnnotations: {}
clusterDomain: cluster.local

image:
  registry: ''
  repository: jackdaw
  # Defaults to the chart's appVersion. Put it in quotes.
  tag: ''
  # Such as sha256:1a2b…. It takes precedence over the tag.
  digest: ''
  pullPolicy: IfNotPresent
  # Names of image pull secrets.
  pullSecrets: []

# Number of brokers. Brokers must be drained before it is reduced; see scaleDown.
replicaCount: 3
# Number of brokers that are also controllers: 1, 3 or 5. It can be raised later, but not lowered.
voters: 3

# Broker configs for server.properties. A change triggers a rolling restart.
# The chart manages listeners, node ids, the quorum, data directories, the admin port, and the brokers' credentials and
# certificates, and rejects those keys here and in extraEnv. For any other key, a variable in extraEnv takes precedence.
# sasl.enabled.mechanisms and super.users are added to the chart's own values, which its jobs need to log in. To replace the
# mechanisms for external clients, set listener.name.external.sasl.enabled.mechanisms.
config: {}
#  log.retention.hours: 72
#  message.max.bytes: 2097152
#  schema.registry.port: 8081

# A secret whose entries the config can reference as ${directory:/run/secrets/jackdaw/own:KEY}.
existingSecret: ''

listeners:
  client:
    # SASL_SSL, SASL_PLAINTEXT, SSL, or PLAINTEXT for a cluster without logins. SSL and SASL_SSL require `tls`.
    # By default, a new cluster gets SASL_SSL if `tls` is set and SASL_PLAINTEXT otherwise, and an existing one keeps its protocol.
    # With SSL, keep it set in every upgrade, and set ssl.client.auth: required in `config` to require client certificates.
    # Without `tls`, you must set SASL_PLAINTEXT yourself to use external access, the schema registry, single sign-on, PLAIN, or
    # a node port or load balancer for the console, because these would send records or passwords unencrypted.
    # Required with `helm template` and Argo CD. To change it later, see docs/operate/kubernetes.md.
    protocol: ''
  extra:
    # SSL, SASL_PLAINTEXT or SASL_SSL adds a second listener on port 9094, for moving clients to another protocol.
    protocol: ''
  interBroker:
    # SASL_PLAINTEXT (a shared password) or SSL (certificates). Both encrypt the traffic. Defaults to the client protocol.
    protocol: ''

auth:
  # A secret with the keys admin-password and broker-password. By default, the chart generates random passwords.
  # Required with `helm template` and Argo CD.
  existingSecret: ''

tls:
  # A secret with tls.crt, tls.key and ca.crt, in cert-manager's format. docs/operate/kubernetes.md lists the required DNS names.
  # The chart checks only those that end in clusterDomain, and does not check a certificate from issuerRef or an edited secret.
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
  # A rollback does not check that its ports are free. If it fails for that reason, return to the revision that you came from.
  nodePorts: []
  port: 9095
  annotations: {}

# Only whenDeleted and whenScaled can simply be changed later. docs/operate/kubernetes.md explains how to grow the volumes.
persistence:
  # Disable this only for tests: a pod then loses its data when it is replaced, also by an upgrade.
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

# The pods that check an upgrade, create topics and users, and run `helm test`.
jobs:
  # By default, they request 50m CPU and 128Mi, and are limited to 1 CPU and 512Mi.
  resources: {}
  podLabels: {}
  podAnnotations: {}

# Without `drain`, reducing replicaCount fails while the brokers to be removed still have replicas.
scaleDown:
  drain: false
  timeoutSeconds: 3600

# An upgrade that restarts the brokers is rejected while that would interrupt clients. To accept the interruption, set this to the
# token in the rejection, which is valid for one restart. While Helm is waiting, delete the pod that is down, so that it gets the
# change at once: Kubernetes always replaces the pod with the highest ordinal first.
# You need no token if that is the only pod that is down, if the quorum is down, or if the brokers reject the job's login.
allowUnsafeRestart: ''

# Installs pods that run no broker, so that you can restore a backup into their volumes. See docs/operate/kubernetes.md.
restoreMode: false

# Each install and upgrade makes these topics and users match. See "Topics and users" in docs/operate/kubernetes.md.
# A topic has three replicas, or one on each broker if there are fewer, unless you give it a replicationFactor.
# An upgrade overwrites a topic config that was changed by hand, and keeps one that you remove here. It rejects fewer partitions
# and another replicationFactor. A rollback restores the earlier ACLs, but leaves the topics alone if a change is rejected.
topics: []
#  - name: orders
#    partitions: 6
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
  # A pod without it starts without a rack, which `jackdaw cluster health` reports. Label its node, and restart the pod.
  # If you enable it later, run `jackdaw cluster balance --now` afterwards to move the replicas.
  enabled: false

metrics:
  # A cluster with logins shows the names of topics and groups only to the user `metrics`. By default, the chart generates that
  # user's password. This names a secret that has it in the key `password`, with at least 16 characters. With `helm template` and
  # Argo CD, the ServiceMonitor requires it.
  existingSecret: ''
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # The alerts of docs/operate/monitoring.md. Without the ServiceMonitor, that page says which labels your scraping must set.
  prometheusRule:
    enabled: false
    labels: {}
    # Where your team browses Jackdaw's repository, such as https://git.example/jackdaw/blob/main. It prefixes each runbook_url.
    repositoryUrl: ''
  # A Grafana dashboard in a ConfigMap, which Grafana's sidecar finds by these labels.
  dashboards:
    enabled: false
    labels: { grafana_dashboard: '1' }

# A policy that admits only brokers to the inter-broker port.
networkPolicy:
  # true or false. By default, the chart creates it if one of the lists below is set, or if the cluster requires logins and no
  # other policy covers its pods.
  enabled: null
  # Peers that may reach the client, admin, console and registry ports; include Prometheus. Defaults to all pods.
  clients: []
  # Further peers, usually ipBlocks, that may reach the external port. If this is empty, that port is open to all, unless `clients`
  # has an ipBlock or external.type is ClusterIP: then `clients` restricts it too. Without logins, `clients` requires one of these.
  # If external clients come in through a proxy of yours, list the proxy's pods.
  externalClients: []

audit:
  # Also writes audit events to a protected topic, which `jackdaw audit` and the console search.
  topic: false

console:
  # on, read-only or off.
  mode: ''
  # The address at which users open the console, such as https://console.example/. An ingress needs no session affinity.
  url: ''
  # Adds a service whose name ends in -console. Its port 9646 serves the console without /metrics, so point your ingress at it.
  service:
    enabled: false
    type: ClusterIP
    annotations: {}

# Single sign-on with OpenID Connect, for a SASL client listener. See docs/operate/single-sign-on.md.
sso:
  # Such as https://login.example/realms/acme. Setting it enables OAUTHBEARER, and requires jwksUrl and audience.
  issuer: ''
  jwksUrl: ''
  audience: ''
  # Set it to client_id for Amazon Cognito.
  audienceClaim: ''
  # The claim with the user's name, by default sub, and a prefix that keeps these users apart from those with passwords.
  userClaim: ''
  userPrefix: ''
  # The claim for Group: ACLs.
  groupsClaim: ''
  # Rejects tokens without that claim. Otherwise they are accepted, and every DENY for a group applies to them.
  requireGroups: false
  # The console's client at the provider. It requires console.url.
  clientId: ''
  scope: ''
  # Additional parameters of a login request, such as audience=jackdaw for Auth0.
  parameters: ''
  # The keys in existingSecret that hold that client's secret, and the certificate of the provider's CA if it is private.
  clientSecretKey: ''
  caKey: ''

# The object store for backups and tiered topics, which `config` enables. See docs/operate/object-storage.md.
store:
  # s3://BUCKET/PREFIX, az://CONTAINER/PREFIX or gs://BUCKET/PREFIX.
  url: ''
  # Only for a server other than the cloud's public one.
  endpoint: ''
  # The region of an S3 bucket, and the name of an Azure storage account.
  region: ''
  azureAccount: ''
  # workload: the identity of the service account, on EKS, AKS or GKE. node: the identity of the node's virtual machine.
  # secret: a key in existingSecret. Leave it empty to give the credentials in `config` or `extraEnv`.
  credentials: ''
  # With `credentials: node` on Azure, the client id of the managed identity to use if the node has several.
  azureClientId: ''
  # The key in existingSecret that holds S3's secret access key, Azure's account key or Google's JSON key.
  secretKey: ''
  # The key in existingSecret that holds S3's access key id.
  accessKeyIdKey: ''

# The proxy for requests to the object store and to identity providers: a URL, or env for the variables in `extraEnv`.
# The chart keeps a URL with a login in a secret.
httpProxy: ''

serviceAccount:
  create: true
  name: ''
  annotations: {}

# All pods meet the "restricted" Pod Security Standard, and run as user and group 1000. On OpenShift, set this to leave the IDs to
# the platform.
openshift: false
# Fields that are added to, or replace, those of the pods' and the containers' security contexts.
podSecurityContext: {}
containerSecurityContext: {}

podAnnotations: {}
podLabels: {}
priorityClassName: ''
nodeSelector: {}
tolerations: []
# Brokers prefer different nodes, and share one if no other has room. With this, such a pod waits for a node of its own instead.
# On GKE Autopilot, it also raises the CPU request to the 500m that Autopilot then demands.
# The chart cannot tell on which nodes leftover volumes are. To reuse those of an uninstalled release, set this only after the
# installation. Delete the claims that a scale-down has left before you scale up again.
requireSeparateNodes: false
# The chart adds its own pod anti-affinity to this.
affinity: {}
# Your own constraints replace the chart's preference for different zones.
topologySpreadConstraints: []
# Keep it at least 10 s above jackdaw.handover.timeout.ms (20 s by default), or writes may stall in a rolling restart.
terminationGracePeriodSeconds: 60
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
