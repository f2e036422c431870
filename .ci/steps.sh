# Every check of the project, by suite: `step NAME TIMEOUT-IN-MINUTES COMMAND...`. .ci/run sources this file, and
# .ci/commands.sh defines the functions that steps call. docs/internals/testing.md says when to run each suite.
# `sized`, `part` and `turn` say how a step is shortened for `.ci/run --product`. The number of parts must divide eight.

sim=packages/sim/dist/src/main.js
faults=dist/test/faults/main.js
# Each TEST_SEED has 10,000 simulator seeds of its own.
first_seed=$(((TEST_SEED - 1) * 10000 + 1))

suite setup 'runs before the gate and before every suite'
step "install: fault injection tools" 5 install_fault_tools
step "install: a browser" 10 install_browser
step "npm ci" 10 npm ci --no-audit --no-fund --engine-strict
step "build" 5 npm run --silent build

suite gate 'must pass before a change lands'
# The simulator uses the CPU time that the steps beside it leave idle. The upgrade spends most of its time on one core.
background_step "simulator: a few seeds" 20 at_low_priority program $sim --seeds 30 --first-seed 1 --jobs 2 --check-determinism 15
background_step "lint and format" 5 npm run --silent lint
step "upgrade from 0.8.0" 10 bash test/upgrade/run.sh 88a1cfc9e
step "tests" 15 npm test
await_background_steps
step "faults: a killed leader and controller" 4 program $faults --only kill-leader,kill-controller --cycles 1 --seed 1 --slack 3

suite slow 'test files that are too slow for npm test'
step "slow tests" 90 node scripts/run-tests.mjs --slow --test-shard=$(part 2)

suite limits 'every input surface against a broker that is capped at 1 GiB'
step "limits: floods and large requests" 60 node scripts/run-tests.mjs dist/test/limits/ --except=limits/kafka-requests \
  --test-shard=$(part 8) --test-concurrency=$(sized 2 1)
step "limits: every array of every API" 40 env PART=$(part 8) node scripts/run-tests.mjs limits/kafka-requests

suite heavy 'heavy but legitimate workloads, on Jackdaw with 1 GiB and on Apache Kafka'
step "heavy workloads" 45 program dist/test/heavy/main.js --part $(part 4) --sides $(sized jackdaw,kafka jackdaw)

suite damage 'flipped bits in every kind of stored file'
spare_step "bit flips: log directories" 20 program $sim --profile sweep --seeds $(sized 20 1) --first-seed $first_seed --jobs 2
spare_step "bit flips: the metadata database" 10 env FLIPS=$(sized 200 40) node scripts/run-tests.mjs database/bit-flips

suite simulator 'whole clusters on virtual time, and known bugs that the simulator must find'
spare_step "simulator: seeds" 18 program $sim --seeds $(sized 240 70) --first-seed $first_seed --jobs $(sized 2 1)
spare_step "simulator: delays and schedules" 4 program $sim --scenario delivery --seeds $(sized 30 5) \
  --first-seed $((first_seed + 240)) --jobs 2
spare_step "simulator: handovers" 4 program $sim --scenario handover --seeds $(sized 100 20) \
  --first-seed $((first_seed + 240)) --jobs 2
spare_step "simulator: mirrors" 10 program $sim --profile mirror --seeds $(sized 100 6) --first-seed $first_seed --jobs 2
spare_step "simulator: tiered storage" 10 program $sim --profile tier --seeds $(sized 60 8) --first-seed $first_seed --jobs 2
spare_step "simulator: backup" 10 program $sim --profile backup --seeds $(sized 15 1) --first-seed $first_seed --jobs 2
step "mutants: a sample" 15 program dist/test/mutants/main.js --sample $(sized 8 3) --tries 20 --jobs $(sized 2 1) --baseline 1

suite faults 'real brokers with killed processes, bad networks and bad disks'
# The limits on failover times are multiplied by this. With --product, another cluster competes for the CPU.
slack=$(sized 3 10)
once="--cycles 1 --seed $TEST_SEED --slack $slack"
step "faults: killed brokers" 12 program $faults --cycles $(sized 2 1) --seed $TEST_SEED --slack $slack \
  --only kill-leader,kill-controller,kill-random,kill-all,secured-kill-leader
step "faults: brokers replaced" 6 program $faults --only replace-brokers,move-kill --cycles $(sized 3 1) --seed $TEST_SEED \
  --slack $((slack + 1))
step "faults: exactly once" 8 program $faults --only exactly-once --cycles $(sized 4 1) --seed $TEST_SEED
step "faults: a queue" 8 program $faults --only queue --cycles $(sized 4 1) --seed $TEST_SEED
turn 1/2 step "faults: jobs in Node workers" 6 program dist/test/faults/jobs/main.js --jobs 20000 --seed $TEST_SEED
turn 2/2 step "faults: retried payments" 6 program dist/test/faults/payments/main.js --kills 3 --calm-seconds 4
step "faults: signals" 5 program $faults --only stall,stop,pause-leader $once
step "faults: bad networks" 6 program $faults $once \
  --only isolate-leader,bridge,one-way-in,flapping,reset-links
step "faults: power cuts" 8 program $faults --only power-cut,power-cut-after-stop --cycles $(sized 3 1) --seed $TEST_SEED
step "faults: sick disks" 4 program $faults --only disk-lags,controller-disk-hangs $once
step "faults: disks and clocks" 5 program $faults --only disk-full,byte-flip,clock-jump $once
turn 2/2 step "faults: small containers" 12 program dist/test/soak/small/main.js --minutes 1 --seed $TEST_SEED
turn 1/4 step "faults: split clusters" 12 program $faults $once \
  --only isolate-controller,halves,one-way-out,clients-cut,stop-while-cut
turn 1/4 step "faults: a ring of five brokers" 5 program $faults $once --only majority-ring --brokers 5
turn 2/4 step "faults: weak links" 10 program $faults $once --only slow-links,thin-links,lossy-links,half-open-links
turn 3/4 step "faults: failing disks" 14 program $faults $once \
  --only eio-sync,eio-write,eio-read,disk-slow,disk-hangs,index-deleted,old-directory
turn 4/4 step "faults: restarts and many clients" 12 program $faults $once \
  --only rolling-restart,brief-stall,connections-10000,stalled-consumers-100,descriptors

suite defaults "three brokers without settings lose no record of any library's default producer"
defaults=dist/test/faults/defaults/main.js
step "defaults: Node.js and Python" 12 program $defaults --seed $TEST_SEED --runtimes node,python
turn 1/4 step "defaults: Java and Go" 12 program $defaults --seed $TEST_SEED --runtimes java,go
turn 3/8 step "defaults: libraries that compile librdkafka" 40 program $defaults --seed $TEST_SEED --runtimes compiled

suite fuzz 'malformed input for every parser and for a running broker'
step "fuzz: every target" 10 program dist/test/fuzz/fuzz.js --executions 20000 --seconds 1 --jobs $(sized 2 1) --seed $TEST_SEED \
  --no-save --quiet
step "fuzz: a live broker" 10 program dist/test/hardening/fuzz-live.js $(sized 100000 20000) $TEST_SEED

suite clients "Kafka's Java tools, and client libraries in several languages and versions"
turn 2/8 step "Kafka's Java tools" 30 bash test/clients/java/run.sh
turn 1/4 step "clients in Python" 8 bash test/clients/python/run.sh
turn 1/4 step "queues over HTTP in PHP" 3 with_php program dist/test/clients/php/main.js
turn 3/4 step "client telemetry in the console" 10 program dist/test/clients/telemetry.js
turn 3/4 step "Kafka Streams in a streams group" 10 program dist/test/clients/streams/main.js
turn 2/4 step "added partitions with Java, librdkafka and kafkajs" 5 program dist/test/clients/added-partitions/main.js
turn 7/8 step "live resets with every client library" 15 program dist/test/clients/live-reset/main.js $(sized "" --slice)
turn 3/8 step "late commits after a live reset" 6 program dist/test/clients/live-reset/late-commits.js
turn 1/8 step "every client library reads every kind of log" 15 program dist/test/clients/log-kinds/main.js $(sized "" --slice)
turn 5/8 step "recipes: Debezium, an outbox, Iceberg, rsyslog, Prometheus and OpenTofu" 20 program dist/test/recipes/main.js
turn 3/4 step "alerts in a running Prometheus" 10 program dist/test/alerts/live.js
turn 6/8 step "client matrix: a slice" 25 program dist/test/clients/matrix/main.js --slice --minutes $(sized 25 5)
turn 4/4 step "client matrix with TLS and SASL: a slice" 15 program dist/test/clients/matrix/main.js --secure --slice --quick \
  --minutes $(sized 15 3)

suite kafka 'comparisons with a running Apache Kafka and with its libraries'
turn 1/4 step "responses compared with Kafka's" 8 program dist/test/peer/responses/main.js
turn 6/8 step "responses compared with Kafka's, with ACLs" 12 program dist/test/peer/responses/main.js --acls
turn 2/4 step "scripts compared with Kafka's" 30 program dist/test/peer/scripts/main.js
turn 3/4 step "migration from a running Kafka" 8 program dist/test/peer/mirror/main.js
turn 4/4 step "migration of Streams and Connect from a secured Kafka" 12 program dist/test/peer/mirror/secured.js
turn 2/4 step "the way back to Kafka" 6 program dist/test/peer/mirror/way-back.js
turn 1/4 step "tiered storage compared with Kafka's" 8 program dist/test/peer/tier.js
turn 3/4 step "queues on a running Kafka" 6 program dist/test/peer/queue.js
step "message definitions and assignors compared with Kafka's" 4 node scripts/run-tests.mjs kafka-definitions peer/assignors
spare_step "Avro compatibility compared with Java's" 5 program packages/schemas/dist/test/avro/beside-java/main.js \
  $(sized 20000 4000) $first_seed

suite schemas 'Avro, Protobuf and JSON Schema data, compared with other implementations'
turn 1/2 spare_step "data conversion compared with other implementations" 15 \
  program packages/schemas/dist/test/differential/main.js $TEST_SEED
turn 2/2 step "Confluent's serializers with public .proto files" 15 program dist/test/schema-registry/public-protos/main.js

suite sso 'single sign-on with a real Keycloak and a browser'
turn 7/8 step "single sign-on with Keycloak" 15 bash test/sso/keycloak/run.sh

suite storage 'object storage against real S3 servers and emulators, and a real proxy. Needs micromamba and Go'
step "object store: SeaweedFS" 10 bash test/storage/run.sh seaweedfs node packages/store/dist/test/real-servers/main.js
step "object store: MinIO" 10 bash test/storage/run.sh minio node packages/store/dist/test/real-servers/main.js
step "object store: Azurite" 10 program dist/test/storage/with-emulator.js azurite
step "object store: fake-gcs-server" 15 program dist/test/storage/with-emulator.js fake-gcs-server
turn 1/2 step "a broker and the CLI behind a proxy" 15 program dist/test/proxy/main.js
turn 1/4 step "tiered storage: killed brokers and store" 12 program dist/test/tier/kills/main.js --cycles $(sized 3 1)
turn 4/8 step "backup: killed brokers and SeaweedFS" 10 program dist/test/backup/kills/main.js --server seaweedfs
turn 8/8 step "backup: killed brokers and MinIO" 10 program dist/test/backup/kills/main.js --server minio
turn 2/8 step "backup: killed brokers and Azurite" 10 program dist/test/backup/kills/main.js --server azurite
turn 6/8 step "backup: killed brokers and fake-gcs-server" 15 program dist/test/backup/kills/main.js --server fake-gcs-server
turn 3/8 step "tiered storage: killed brokers and Azurite" 12 program dist/test/tier/kills/main.js --server azurite \
  --cycles $(sized 3 1)
turn 7/8 step "tiered storage: killed brokers and fake-gcs-server" 15 program dist/test/tier/kills/main.js \
  --server fake-gcs-server --cycles $(sized 3 1)

suite upgrade 'the stored data of every release, and more of the rolling upgrade than the gate covers' \
  test/upgrade protos packages/{log,raft,replication,metadata,coordinator}/src packages/broker/src/runtime/config \
  test/compatibility packages/{cli,client,console,gateway,http,queue,registry}/src
step "full-stop upgrades from every release" 20 node scripts/run-tests.mjs --slow stored-data older-nodes
step "upgrade with TLS and a rollback" 10 bash test/upgrade/run.sh 88a1cfc9e --tls
step "commands and routes of 0.8.0" 15 bash test/compatibility/run.sh 88a1cfc9e

suite packaging 'npm packages, the Debian package, the container image and the Helm chart' \
  '*package.json' package-lock.json bin scripts deploy docker-compose.yml .github test/{install,containers,alerts} \
  packages/{cli/bin,cli/src/scripts,testing/entry}
step "installation" 10 bash test/install/run.sh
step "installation of the test cluster" 8 bash test/install/testing.sh
step "installation of the queue library" 8 bash test/install/queue.sh
step "installation of the queue library by itself" 5 bash test/install/queue-alone.sh
step "GitHub Actions workflows" 5 workflows
step "a release from a clean checkout" 30 with_docker with_helm bash test/install/release.sh
step "Debian package" 10 bash test/install/debian.sh
step "Kubernetes: the chart" 5 with_helm bash test/kubernetes/chart.sh
step "alerts: every rule in promtool" 10 with_helm program dist/test/alerts/rules.js
step "containers" 12 with_docker bash deploy/smoke-test.sh
step "the image in place of Kafka's" 25 with_docker program dist/test/containers/main.js

suite kubernetes 'Helm operations under write load, on a real single-node Kubernetes' \
  deploy/Dockerfile deploy/helm deploy/kubernetes test/kubernetes .ci/kubernetes.sh
step "Kubernetes: Helm operations" 90 with_docker bash test/kubernetes/run.sh

suite nodes 'drained and lost nodes and a lost zone under write load, on a real Kubernetes with four workers' \
  deploy/helm test/kubernetes .ci/kubernetes.sh packages/broker/src/node/{readiness-delay,needed-for-clients}.ts
step "Kubernetes: several nodes" 60 with_docker bash test/kubernetes/run.sh --several-nodes

suite disks 'crashes, failed write-backs and full volumes on real XFS, ext4 and btrfs. Needs root and loop devices' \
  test/disks packages/log/src packages/broker/src/runtime/database
step "real volumes: XFS" 12 with_mkfs program dist/test/disks/main.js --only xfs --seed $TEST_SEED
step "real volumes: ext4" 12 with_mkfs program dist/test/disks/main.js --only ext4 --seed $TEST_SEED
step "real volumes: btrfs" 12 with_mkfs program dist/test/disks/main.js --only btrfs --seed $TEST_SEED

suite windows "Windows's file system rules, and Node.js for Windows under Wine" \
  test/windows packages/log/src/{disk,directories,system-files.ts} packages/cli/src/{dev,scripts}
step "Windows: file system rules" 8 program dist/test/windows/main.js
step "Windows: Node under Wine" 12 bash test/windows/wine.sh

suite bench 'short runs that keep the benchmarks working' bench
step "bench: micro and P1, short" 6 program dist/bench/main.js --quick
step "bench: event loop stalls, short" 8 program dist/bench/stalls/main.js --quick
step "bench: scheduled records, short" 5 program dist/bench/standalone/schedules.js --pending 100000 --due 5000 --seconds 1
step "bench: the schema registry, short" 3 program dist/bench/standalone/registry.js --records 5000 --schemas 500 \
  --registrations 300
step "bench: idle state, short" 6 program dist/bench/idle-state/main.js --scale 0.05 --sides jackdaw
step "bench: a sick broker, short" 3 program dist/bench/sick-broker/main.js --sides jackdaw --only hung-disk --clients jackdaw
step "bench: lost writes, short" 6 program dist/bench/sick-broker/main.js --report lost-writes --sides jackdaw --only slow-disk
step "bench: jobs, short" 3 program dist/bench/jobs/main.js --jobs 2000 --rounds 1 --idle-seconds 1 --no-peer
step "bench: interfaces, short" 6 with_peer_tools program dist/bench/interfaces/main.js --volume 0.01 --rounds 1 \
  --only produce-keyed,consume-lines,copy,gateway-events,backup
step "bench: tiered storage, short" 6 bash test/storage/run.sh seaweedfs node dist/bench/standalone/tier.js \
  --mb 64 --tail-seconds 2

suite weekly_bench 'short runs of all the other benchmarks, and a short soak test'
step "bench: headline, beside Kafka" 15 program dist/bench/main.js headline --rounds 1 --scale 0.1 --cold
step "bench: producing" 12 program dist/bench/main.js P1 P3 P4 P23 P24 load --sides jackdaw --rounds 1 --scale 0.05 --cold
step "bench: consuming and transactions" 20 program dist/bench/main.js P5 P6 P12 P15 P16 P19 P20 \
  --sides jackdaw --rounds 1 --scale 0.05 --cold
step "bench: many partitions" 12 program dist/bench/main.js P7 memory P17 P18 P22 --sides jackdaw --rounds 1 --scale 0.05
step "bench: starts and failovers" 12 program dist/bench/main.js P8 P9 P10 --sides jackdaw --rounds 1 --scale 0.05
step "bench: growth and several brokers" 12 program dist/bench/main.js P13 cores --sides jackdaw --rounds 1 --scale 0.05
step "bench: reassignments" 15 program dist/bench/main.js P14 --sides jackdaw --rounds 1 --scale 0.01
step "bench: network volumes" 20 program dist/bench/main.js P25 --sides jackdaw --rounds 1 --scale 0.05
step "bench: shapes" 12 program dist/bench/main.js P26 --sides jackdaw --rounds 1 --scale 0.05 --cold
step "bench: 10,000 topics" 15 program dist/bench/main.js P21 --sides jackdaw --rounds 1
step "bench: large clusters" 30 program dist/bench/main.js P27 --sides jackdaw --rounds 1 --scale 0.2
step "bench: the console" 15 program dist/bench/main.js console --sides jackdaw --rounds 1
step "bench: sick brokers" 12 program dist/bench/sick-broker/main.js --sides jackdaw --clients none \
  --only killed,hung-controller,slow-disk,broken-link,flapping,replacement,cut-off-leader
step "bench: clients of a silent broker" 12 program dist/bench/sick-broker/main.js --sides jackdaw --only silent,silent-tuned
step "bench: lost writes" 12 program dist/bench/sick-broker/main.js --report lost-writes --sides jackdaw
step "bench: the failover chart" 4 program dist/bench/standalone/failover-picture.js /dev/null
step "bench: restart after a crash" 4 program dist/bench/standalone/restart.js --partitions 100 --mib 64 --cycles 1
step "bench: job lookups" 3 program dist/bench/jobs/main.js --lookup --jobs 20000 --rounds 1
step "bench: every interface" 20 with_peer_tools program dist/bench/interfaces/main.js --volume 0.01 --rounds 1
step "bench: lag and history" 4 program dist/bench/standalone/lag-history.js --topics 500 --groups 50 --samples 3
step "bench: a mirror and MirrorMaker" 12 program dist/bench/standalone/mirror.js --mib 32 --warm-seconds 0 --rounds 1
step "bench: a mirror's event loop stalls" 6 program dist/bench/standalone/mirror-stalls.js --topics 500 --limit-ms 100
step "bench: the least cost of a read" 4 program dist/bench/standalone/read-floor.js
step "soak: five minutes" 12 program dist/test/soak/main.js --minutes 5 --rate 1 --fault-seconds 10 --seed $TEST_SEED

suite weekly_clients 'the whole client matrix. It updates the published results'
matrix=dist/test/clients/matrix/main.js
step "all clients: Java" 30 program $matrix --only java
step "all clients: Python" 20 program $matrix --only confluent-kafka,kafka-python,aiokafka
step "all clients: kafkajs and Platformatic" 15 program $matrix --only kafkajs,platformatic
step "all clients: librdkafka in Node.js" 40 program $matrix --only node-rdkafka,confluent-javascript
step "all clients: Go" 20 program $matrix --only franz-go,sarama,kafka-go
step "all clients: Rust" 20 program $matrix --only rdkafka
step "all clients: applications in a failover" 40 program dist/test/clients/failover/main.js
step "all clients: Connect and MirrorMaker" 20 program $matrix --only connect,mirror-maker
step "all clients: Streams and Spring" 15 program $matrix --only streams,spring
step "all clients: Spark and Flink" 20 program $matrix --only spark,flink
step "all clients with TLS and SASL: Java" 25 program $matrix --secure --only java
step "all clients with TLS and SASL: the others" 25 program $matrix --secure \
  --only confluent-kafka,kafka-python,kafkajs,franz-go,sarama

suite weekly_user "npm test as on a developer's machine: without root, in a path with spaces and accents, on an older Node.js"
step "npm test as an ordinary user" 20 bash test/install/as-user.sh npm test
step "npm test on the oldest supported Node.js" 20 bash test/install/on-oldest-node.sh npm test

suite weekly_seeds 'enough simulator seeds to require every coverage point'
step "simulator: 5,000 seeds" 300 program $sim --seeds 5000 --first-seed $((first_seed + 1000)) $(checkpoint --resume seeds.json)

suite weekly_mutants 'every known bug, one at a time'
step "mutants: all" 330 program dist/test/mutants/main.js --baseline-file tmp/ci/mutant-controls.json \
  $(checkpoint --json mutants.json)
