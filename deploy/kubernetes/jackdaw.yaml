# Three brokers without Helm: kubectl apply -n kafka -f jackdaw.yaml
# Generated from deploy/helm/jackdaw by test/kubernetes/chart.sh --write. See docs/kubernetes.md.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: jackdaw
  labels:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: jackdaw
      app.kubernetes.io/instance: jackdaw

---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: jackdaw
  labels:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: kubectl
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: jackdaw
  labels:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: kubectl
data:
  server.properties: |
    admin.host=0.0.0.0
    controller.listener.names=CONTROLLER
    default.replication.factor=3
    inter.broker.listener.name=CLIENT
    jackdaw.console.command=kubectl exec -n kafka jackdaw-0 -- jackdaw
    jackdaw.ready.settled.timeout.ms=300000
    listener.security.protocol.map=CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT
    listeners=CLIENT://:9092,CONTROLLER://:9093
    log.dirs=/var/lib/jackdaw/data
    min.insync.replicas=2
    offsets.topic.replication.factor=3
    process.roles=broker,controller
    transaction.state.log.replication.factor=3
  # A broker's ID is its pod's ordinal. The first brokers form the quorum, and the others bootstrap from them.
  start.sh: |
    set -eu
    id=${POD_NAME##*-}
    name=${POD_NAME%-*}
    domain=jackdaw-brokers.kafka.svc.cluster.local
    voters='' members=''
    i=0
    while [ "$i" -lt 3 ]; do
      voters=$voters,$i@$name-$i.$domain:9093
      members=$members,$name-$i.$domain:9093
      i=$((i + 1))
    done
    if [ "$id" -lt 3 ]; then
      quorum=controller.quorum.voters=${voters#,}
    else
      quorum=controller.quorum.bootstrap.servers=${members#,}
    fi
    advertised=CLIENT://$POD_NAME.$domain:9092,CONTROLLER://$POD_NAME.$domain:9093
    exec jackdaw server start --config /etc/jackdaw/server.properties --node-id "$id" --set "$quorum" --advertised-listeners "$advertised"
  # Client config for the CLI inside the pods.
  cluster.properties: |
    bootstrap.servers=jackdaw.kafka.svc.cluster.local:9092
    security.protocol=PLAINTEXT

---
# The bootstrap service for clients.
apiVersion: v1
kind: Service
metadata:
  name: jackdaw
  labels:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  selector:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
  ports:
    - { name: kafka, port: 9092, targetPort: client }
    - { name: admin, port: 9644, targetPort: admin }
---
# The headless service gives each broker a DNS name, which must resolve before the broker is ready.
apiVersion: v1
kind: Service
metadata:
  name: jackdaw-brokers
  labels:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/component: brokers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
  ports:
    - { name: kafka, port: 9092, targetPort: client }
    - { name: controller, port: 9093, targetPort: controller }
    - { name: admin, port: 9644, targetPort: admin }

---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: jackdaw
  labels:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  serviceName: jackdaw-brokers
  replicas: 3
  # A majority of the voters must start together. Updates still roll one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: jackdaw
      app.kubernetes.io/instance: jackdaw
  template:
    metadata:
      labels:
        app.kubernetes.io/name: jackdaw
        app.kubernetes.io/instance: jackdaw
      annotations:
        checksum/config: da846c03563abc2ddfec9aaafc8fcfb3f095bcd1dededbb7fa86d26499c207c2
    spec:
      serviceAccountName: jackdaw
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise, every start changes the ownership of all files in the volume.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: jackdaw
              app.kubernetes.io/instance: jackdaw
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: jackdaw
              app.kubernetes.io/instance: jackdaw
      containers:
        - name: broker
          image: jackdaw:0.4.0
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/jackdaw/start.sh]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Replicas of a partition avoid brokers that run on the same node.
            - name: JACKDAW_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            # The CLI in this pod finds the cluster through /etc/jackdaw/cluster.properties.
            - { name: XDG_CONFIG_HOME, value: /etc }
            - { name: JACKDAW_PROFILE, value: cluster }
          ports:
            - { name: client, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
          # After a crash, a broker recovers its logs before it responds.
          startupProbe:
            httpGet: { path: /health/live, port: admin, scheme: HTTP }
            periodSeconds: 2
            failureThreshold: 900
          readinessProbe:
            httpGet: { path: /health/ready, port: admin, scheme: HTTP }
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: { path: /health/live, port: admin, scheme: HTTP }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 512Mi
          volumeMounts:
            - { name: data, mountPath: /var/lib/jackdaw }
            - { name: config, mountPath: /etc/jackdaw }
      volumes:
        - { name: config, configMap: { name: jackdaw } }
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 20Gi
