# Three brokers without Helm, in any namespace: kubectl apply -n NAMESPACE -f jackdaw.yaml
# They require no login, so any pod that can reach them can read and write all records. The Helm chart requires logins.
# Generated from deploy/helm/jackdaw by test/kubernetes/chart.sh --write. See docs/operate/kubernetes.md.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "jackdaw"
  labels:
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/version: 0.9.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: jackdaw
      app.kubernetes.io/instance: "jackdaw"

---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "jackdaw"
  labels:
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/version: 0.9.0
automountServiceAccountToken: false

---
apiVersion: v1
kind: ConfigMap
metadata:
  name: "jackdaw"
  labels:
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/version: 0.9.0
data:
  server.properties: |
    admin.host=0.0.0.0
    controller.listener.names=CONTROLLER
    inter.broker.listener.name=CLIENT
    jackdaw.console.command=kubectl exec -n ${env:POD_NAMESPACE} jackdaw-0 -- jackdaw
    jackdaw.ready.settled.timeout.ms=300000
    listener.security.protocol.map=CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT
    listeners=CLIENT://:9092,CONTROLLER://:9093
    log.dirs=/var/lib/jackdaw
    process.roles=broker,controller
  start.sh: |
    set -eu
    # A broker's ID is its pod's ordinal. The first pods are the voters.
    id=${POD_NAME##*-}
    domain=jackdaw-brokers.$POD_NAMESPACE.svc.cluster.local
    servers='' others='' is_voter=false
    for voter in 0 1 2; do
      host=${POD_NAME%-*}-$voter.$domain
      servers=$servers,$host:9093
      if [ "$voter" = "$id" ]; then is_voter=true; else others="$others $host"; fi
    done
    advertised=CLIENT://$POD_NAME.$domain:9092,CONTROLLER://$POD_NAME.$domain:9093
    set -- "$@" --config /etc/jackdaw/server.properties --node-id "$id" --advertised-listeners "$advertised" \
      --set "controller.quorum.bootstrap.servers=${servers#,}" --set "controller.quorum.auto.join.enable=$is_voter"
    data=${JACKDAW_LOG_DIRS:-/var/lib/jackdaw}
    if [ ! -e "${data%%,*}/meta.properties" ]; then
      # The container's first process ignores SIGTERM unless it has a handler, which runs only during `wait`.
      trap 'exit 143' TERM
      # The number of pods is read from a file, because a change to this script restarts all brokers.
      . /etc/jackdaw/installed.sh
      non_voters=$(seq -s ' ' -f "${POD_NAME%-*}-%g.$domain" 3 $((installed_replicas - 1)))
      node /etc/jackdaw/await-voters.mjs "$id" "$domain" "$others" "$non_voters" &
      status=0
      wait $! || status=$?
      case $status in
        0) ;;
        10) jackdaw server format "$@" --standalone ;;
        *) exit "$status" ;;
      esac
    fi
    exec jackdaw server start "$@"
  has-started.sh: |
    domain=jackdaw-brokers.$POD_NAMESPACE.svc.cluster.local
    service=jackdaw.${domain#*.}
    log_in() {
      jackdaw -b "$1:9092" cluster ping --timeout 5s > /dev/null && return
      [ -f /etc/jackdaw/broker.properties ] && jackdaw --profile broker -b "$1:9092" cluster ping --timeout 5s > /dev/null
    }
    node -e "http.get({ port: 9644, host: '127.0.0.1', path: '/health/live', rejectUnauthorized: false })
      .on('response', ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1)).on('error', () => process.exit(1))" ||
      { echo 'the broker is still starting' && exit 1; }
    timeout 2 bash -c ": < /dev/tcp/$service/9092" || exit 0
    log_in "$POD_NAME.$domain" && exit 0
    log_in "$service" || exit 0
    echo 'the other brokers accept the login of the jackdaw command, but this broker does not: check config and the certificate'
    exit 1
  await-voters.mjs: |
    // Decides what a pod with an empty volume does. Exit code 0 means that it joins the cluster, and 10 that it forms a new one.
    //
    // It joins as soon as a voter runs a broker. Only the first pod may form a new cluster, and only when every other pod reports
    // that its volume is empty too. A pod that is down may have data, so the first pod waits for it.
    //
    //   node await-voters.mjs POD-ORDINAL HEADLESS-SERVICE 'OTHER-VOTER-HOST...' 'NON-VOTER-HOST...'
    import { lookup } from 'node:dns/promises';
    import http from 'node:http';
    import https from 'node:https';
    import { setTimeout as sleep } from 'node:timers/promises';

    const adminPort = 9644;
    /** A pod responds on this port only while it waits here. */
    const emptyPort = 9645;
    const timeoutMs = 2_000;
    const intervalMs = 500;
    const attemptsPerReport = 20;

    const [ordinal, service = '', ...lists] = process.argv.slice(2);
    const [voters = [], nonVoters = []] = lists.map((list) => list.split(' ').filter((host) => host !== ''));
    const hosts = ordinal === '0' ? [...voters, ...nonVoters] : voters;
    http.createServer((_request, response) => response.end()).listen(emptyPort);
    process.exit((await decide()) === 'form' ? 10 : 0);

    async function decide() {
      for (let attempt = 0; ; attempt++) {
        const states = await Promise.all(hosts.map(stateOf));
        if (states.slice(0, voters.length).includes('running')) return 'join';
        const mayForm = ordinal === '0' && states.every((state) => state === 'empty');
        if (mayForm && !(await isAnyBrokerRunning())) return 'form';
        if (attempt % attemptsPerReport === 0) {
          const pods = hosts.map((host, i) => `${host} is ${states[i]}`).join(', ');
          console.error(`this volume is empty; waiting until a voter is running, or all pods are empty: ${pods}`);
          if (mayForm || states.includes('running'))
            console.error('another broker has data; see "Node failure" in docs/operate/kubernetes.md');
        }
        await sleep(intervalMs);
      }
    }

    /** Also finds the pods that `kubectl scale` has added, which the chart does not know. */
    async function isAnyBrokerRunning() {
      const pods = await lookup(service, { all: true }).catch(() => []);
      return (await Promise.all(pods.map(({ address }) => stateOf(address)))).includes('running');
    }

    /** @param {string} host */
    async function stateOf(host) {
      if (await isOk(http, { host, port: emptyPort })) return 'empty';
      // The other voters may or may not have TLS yet. The broker authenticates them when it joins.
      const live = { host, port: adminPort, path: '/health/live', rejectUnauthorized: false };
      return (await isOk(https, live)) || (await isOk(http, live)) ? 'running' : 'unreachable';
    }

    /**
     * @param {typeof http | typeof https} protocol
     * @param {https.RequestOptions} options
     * @returns {Promise<boolean>}
     */
    function isOk(protocol, options) {
      return new Promise((resolve) => {
        protocol
          .get({ ...options, agent: false, signal: AbortSignal.timeout(timeoutMs) }, (response) => {
            response.resume();
            resolve(response.statusCode === 200);
          })
          .on('error', () => resolve(false));
      });
    }
  # Client configs for the CLI inside the pods.
  cluster.properties: |
    bootstrap.servers=jackdaw.${env:POD_NAMESPACE}.svc.cluster.local:9092,jackdaw-0.jackdaw-brokers.${env:POD_NAMESPACE}.svc.cluster.local:9092,jackdaw-1.jackdaw-brokers.${env:POD_NAMESPACE}.svc.cluster.local:9092,jackdaw-2.jackdaw-brokers.${env:POD_NAMESPACE}.svc.cluster.local:9092
    security.protocol=PLAINTEXT
  # The next upgrade or rollback is checked against these.
  installed.sh: |
    installed_replicas=3
    installed_voters=3
    installed_pods=pods-4dca36d01768
    installed_separate_nodes=false
    installed_restore_mode=false
    installed_links=none
    installed_storage='size=21474836480 storageClass= accessModes=ReadWriteOnce'

---
# The bootstrap service for clients.
apiVersion: v1
kind: Service
metadata:
  name: "jackdaw"
  labels:
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/version: 0.9.0
spec:
  selector:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: "jackdaw"
  ports:
    - { name: kafka, port: 9092, targetPort: client }
    - { name: admin, port: 9644, targetPort: admin }
---
# The headless service gives each broker a DNS name, which must resolve before the broker is ready.
apiVersion: v1
kind: Service
metadata:
  name: "jackdaw-brokers"
  labels:
    app.kubernetes.io/component: brokers
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/version: 0.9.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/instance: "jackdaw"
  ports:
    - { name: kafka, port: 9092, targetPort: client }
    # A service mesh would otherwise proxy this port as HTTP/2, and respond to pings on behalf of a dead broker.
    - { name: controller, port: 9093, targetPort: controller, appProtocol: tcp }
    - { name: admin, port: 9644, targetPort: admin }

---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "jackdaw"
  labels:
    app.kubernetes.io/instance: jackdaw
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/name: jackdaw
    app.kubernetes.io/version: 0.9.0
spec:
  serviceName: jackdaw-brokers
  replicas: 3
  # The voters must start together. Updates still replace the ready pods one at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Without this, a pod that is deleted during an update may return with the old template, which prevents a repair.
    rollingUpdate: { partition: 0 }
  selector:
    matchLabels:
      app.kubernetes.io/name: jackdaw
      app.kubernetes.io/instance: "jackdaw"
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: jackdaw
        app.kubernetes.io/name: jackdaw
      annotations:
        checksum/config: abf3cacfcdbee45d02558960a7d91f725238b55f95d43af9ab9faf9f68ed3102
    spec:
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: "jackdaw"
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: jackdaw
                  app.kubernetes.io/name: jackdaw
              topologyKey: kubernetes.io/hostname
            weight: 100
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: jackdaw
                  app.kubernetes.io/name: jackdaw
              topologyKey: topology.kubernetes.io/zone
            weight: 100
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: jackdaw
              app.kubernetes.io/instance: "jackdaw"
      containers:
        - name: broker
          image: jackdaw:0.9.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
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
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - { name: client, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
          # After a crash, a broker recovers its logs before it responds.
          startupProbe:
            exec: { command: [bash, /etc/jackdaw/has-started.sh] }
            timeoutSeconds: 60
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
        - { name: config, configMap: { name: "jackdaw" } }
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
            storage: "20Gi"
