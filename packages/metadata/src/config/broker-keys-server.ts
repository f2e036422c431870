/**
 * The supported broker configs for identity, listeners, the quorum, replication, topics, networking and groups, plus
 * Jackdaw-specific ones. Names, ranges and defaults match Kafka's unless the description says otherwise. Configs that Kafka
 * requires (`node.id`, `process.roles`) have defaults here, so that a broker starts without configuration.
 */

import { readKeyTable, type CustomRule } from './key-table.ts';
import { perAddressLimits } from './per-address-limits.ts';

const identity = `
advertised.listeners list null - ro high
  Addresses that clients should connect to, as NAME://host:port. Defaults to listeners. 0.0.0.0 is not allowed. Brokers
  replicate from the controller listener's entry. It defaults to the voter address, the bound host or the machine's host name.
  If the controller does not reach the broker at that host name, it tries the hosts of the other entries.
broker.id int -1 >=-1 ro high
  Kafka's older name for node.id. If both are set, they must be equal.
broker.rack string null - ro medium
  Rack or zone of this broker, for rack-aware replica placement.
cluster.id string null - ro high
  Cluster ID, a string of up to 64 characters. If unset, it is derived from controller.quorum.voters, or generated if that is
  unset too.
controller.listener.names list CONTROLLER - ro high
  The listener for gRPC traffic between nodes. Kafka clients cannot use it.
controller.quorum.auto.join.enable boolean false - ro low
  Whether a node with the controller role adds itself as a voter once it has caught up. If false, an operator must add it.
controller.quorum.bootstrap.servers list '' - ro high
  Controller listeners (host:port) of a running cluster to join. The node discovers the cluster ID, the voters and, if node.id is
  unset, an unused ID. If the list has only this node's address, it starts a single-node cluster.
controller.quorum.voters list '' - ro high
  Initial voters of a new cluster's metadata quorum, as id@host:port of their controller listeners. List the same nodes, at most
  five, on each of them. With kraft.version 1, the voter set is stored in the metadata log. If unset, this node is the only voter.
inter.broker.listener.name string null - ro medium
  Listener that brokers use when they send Kafka protocol requests to each other. Replication uses gRPC instead.
listener.security.protocol.map string CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT - ro low
  Maps each listener name to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. An unmapped listener that is named after a protocol uses
  that protocol, and any other uses PLAINTEXT.
listeners list PLAINTEXT://localhost:9092,CONTROLLER://localhost:9192 - ro high
  Addresses to listen on, as NAME://host:port. An empty host binds to all interfaces, and port 0 picks a free port. If the
  controller listener is omitted, it uses the first listener's host and its port plus 100.
node.id int 1 >=0 ro high
  ID of this node, unique within the cluster. If unset, a node that joins through controller.quorum.bootstrap.servers is assigned
  an unused ID.
process.roles list broker,controller [broker,controller] ro high
  Roles of this node: broker (stores partitions), controller (votes in the metadata quorum), or both.
`;

const quorum = `
broker.disconnect.fencing.ms int 1000 >=0 ro medium
  How long the controller waits for a broker to reconnect before fencing it. If the connection is refused, the broker is fenced
  immediately. Kafka always waits for broker.session.timeout.ms, which here applies only to brokers that stop responding without
  closing their connection.
broker.heartbeat.interval.ms int 2000 >=1 ro medium
  How often a broker sends a heartbeat to the controller.
broker.session.timeout.ms int 9000 >=1 ro medium
  Time without a heartbeat after which the controller fences a broker and elects new leaders for its partitions. Must be at least
  twice the heartbeat interval.
controller.quorum.election.timeout.ms int 1000 >=10 ro high
  Minimum time that a voter waits for the quorum leader, or for a majority of votes, before it starts an election. The actual
  timeout is randomized up to twice this value.
metadata.log.dir string null - ro high
  Directory of the metadata log. Defaults to the first entry of log.dirs.
metadata.log.max.record.bytes.between.snapshots long 20971520 >=1 ro high
  Number of bytes of new metadata records that triggers a snapshot.
metadata.log.max.snapshot.interval.ms long 3600000 >=0 ro high
  Maximum time between snapshots if there are new metadata records. 0 means no limit.
`;

const replication = `
auto.leader.rebalance.enable boolean true - ro high
  Whether the controller moves leadership back to the preferred replicas.
controlled.shutdown.enable boolean true - ro medium
  Whether a broker transfers leadership of its partitions before it shuts down.
jackdaw.replication.transport string lean {lean,grpc-js} ro low
  Implementation of the gRPC stream that replicates partitions. lean uses less CPU than the general-purpose grpc-js. Brokers
  with different values work together.
leader.imbalance.check.interval.seconds long 300 >=1 ro high
  How often the controller checks for partitions that are not led by their preferred replica. It also checks soon after a
  sidelined broker is readmitted and, unless this is set, after a broker has restarted or was fenced.
replica.fetch.backoff.ms int 1000 >=0 ro medium
  Maximum backoff before a follower retries after an error. The backoff starts at 20 ms and doubles with each failure.
replica.fetch.max.bytes int 1048576 >=0 ro medium
  Maximum bytes that a leader reads from one partition at a time for a follower, capped at 512 KiB. A larger first batch is still
  sent in full.
replica.fetch.response.max.bytes int 10485760 >=0 ro medium
  Maximum size of one replication message across all partitions, capped at 1 MiB. The last read may exceed it.
replica.high.watermark.checkpoint.interval.ms long 5000 >=1 ro high
  How often high watermarks are checkpointed.
replica.lag.time.max.ms long 30000 >=1 ro high
  How long a follower may lag before the leader removes it from the ISR.
`;

const topics = `
auto.create.topics.enable boolean true - ro high
  Whether a Metadata request for an unknown topic creates it.
jackdaw.rack.warning string null - ro low
  Set by the Helm chart to report a pod without a zone.
jackdaw.volume.warning string null - ro low
  Set by the container image to report an unused volume.
jackdaw.create.topics string null - ro low
  Topics to create at startup, as name:partitions:replicas[:cleanup.policy], separated by commas.
default.replication.factor int 3 >=1 ro medium
  Default replication factor for new topics. If it is not set, a topic in a smaller cluster gets a replica on each broker, and
  grows with the cluster. A value that is set must not exceed the number of brokers. The active controller's value applies, unless
  a client auto-creates the topic through a broker that sets this key.
delete.topic.enable boolean true - ro high
  Whether topics may be deleted.
num.partitions int 1 >=1 ro medium
  Default number of partitions for new topics. The active controller's value applies, unless a client auto-creates the topic
  through a broker that sets this key.
producer.id.expiration.ms int 86400000 >=1 cluster low
  How long a partition keeps the state of an idle idempotent producer.
`;

const network = `
connections.max.idle.ms long 600000 - ro medium
  Idle time after which a connection is closed. A negative value disables the timeout.
fetch.max.bytes int 57671680 >=1024 ro medium
  Maximum size of a fetch response. A larger first batch is still returned in full.
max.connection.creation.rate int 2147483647 >=0 cluster medium
  Maximum number of new client connections per second on this broker. Further connections are delayed. The inter-broker listener
  is exempt.
max.connections int 10000 >=0 cluster medium
  Maximum number of client connections to this broker. Further connections are closed immediately. The inter-broker listener has
  a separate limit of the same size. If unset, it is one for each 64 KiB of the broker's memory, and at least 10000.
max.connections.per.ip int 2147483647 >=0 cluster medium
  Maximum number of client connections from one address. 0 admits only the addresses in max.connections.per.ip.overrides.
max.connections.per.ip.overrides string '' @per-address cluster medium
  Per-address overrides of max.connections.per.ip, such as 10.0.0.1:100,10.0.0.2:200.
max.decompressed.message.bytes int 104857600 1..2147483639 cluster medium
  Default for the topic config of the same name.
max.incremental.fetch.session.cache.slots int 1000 >=0 cluster medium
  Maximum number of cached fetch sessions. 0 disables incremental fetches.
max.request.partition.size.limit int 2000 >=1 ro medium
  Maximum number of partitions in one DescribeTopicPartitions response. Clients page through the rest.
request.timeout.ms int 30000 >=1 ro high
  How long a broker waits for the controller to handle a client request that has no timeout of its own.
socket.listen.backlog.size int 4096 >=1 ro medium
  Maximum number of connections that the operating system queues until the broker accepts them. The default is higher than
  Kafka's, because a broker has no separate thread that accepts connections. Linux caps it at net.core.somaxconn.
queued.max.request.bytes long -1 - cluster medium
  Memory limit for in-flight requests on all connections. When it is reached, the broker pauses reading. -1 means up to a fifth
  of the broker's memory (a tenth at 1 GiB). Values below socket.request.max.bytes are raised to that, or on a broker with less
  than 500 MiB to the default.
socket.request.max.bytes int 104857600 >=1 ro high
  Maximum size of a request. The broker closes a connection that sends a larger one.
telemetry.max.bytes int 1048576 >=1 ro low
  Maximum size of the metrics that a client pushes at once, both before and after decompression. Values above 8 MiB act like
  8 MiB.
`;

const transactions = `
transaction.max.timeout.ms int 900000 >=1 ro high
  Maximum transaction timeout that a producer may request.
transaction.partition.verification.enable boolean true - cluster low
  Whether a leader verifies with the coordinator that a partition is part of a transaction before it appends the first batch.
  Applies to producers older than Kafka 4.0; newer ones are always verified.
transaction.remove.expired.transaction.cleanup.interval.ms int 3600000 >=1 ro low
  How often expired transactional IDs are removed.
transaction.state.log.load.buffer.size int 5242880 >=1 ro high
  Read size, in bytes, when a coordinator loads a partition of __transaction_state.
transaction.state.log.min.isr int 2 >=1 ro high
  min.insync.replicas of __transaction_state. A value of 2 is left unset if the topic starts with too few replicas.
transaction.state.log.num.partitions int 50 >=1 ro high
  Number of partitions with which __transaction_state is created.
transaction.state.log.replication.factor short 3 >=1 ro high
  Replication factor with which __transaction_state is created, capped at the number of brokers.
transaction.state.log.segment.bytes int 104857600 >=1 ro high
  Segment size of __transaction_state. When a partition grows beyond it, the coordinator rewrites the current state.
transactional.id.expiration.ms int 604800000 >=1 ro high
  How long the coordinator keeps an idle transactional ID.
`;

const groups = `
group.initial.rebalance.delay.ms int 3000 >=0 ro medium
  How long the coordinator waits for more members to join a new group before the first rebalance.
group.max.session.timeout.ms int 1800000 >=1 ro medium
  Maximum session timeout that a member of a classic group may request.
group.max.size int 2147483647 >=1 ro medium
  Maximum number of members in a classic group.
group.min.session.timeout.ms int 6000 >=0 ro medium
  Minimum session timeout that a member of a classic group may request.
offset.metadata.max.bytes int 4096 >=0 ro high
  Maximum size of the metadata stored with a committed offset.
offsets.commit.timeout.ms int 5000 >=1 ro high
  How long an offset commit waits to be replicated.
offsets.load.buffer.size int 5242880 >=1 ro high
  Read size, in bytes, when a coordinator loads a partition of __consumer_offsets.
jackdaw.group.added.partitions.from.start boolean true - cluster medium
  Whether a group that has committed offsets for a topic reads the partitions that are added later from their start. If false,
  auto.offset.reset applies to them, as in Kafka, and latest skips their first records.
offsets.retention.check.interval.ms long 600000 >=1 ro high
  How often expired offsets are removed.
offsets.retention.minutes int 10080 >=1 ro high
  If set, the committed offsets of an empty group expire after this time, as in Kafka. Otherwise they are kept while their topic
  exists, and only those older than the default can be removed, when memory is short.
offsets.topic.num.partitions int 50 >=1 ro high
  Number of partitions with which __consumer_offsets is created. It cannot be changed later.
offsets.topic.replication.factor short 3 >=1 ro high
  Replication factor with which __consumer_offsets is created. Unlike in Kafka, it is capped at the number of brokers, so a
  single broker works without configuration.
offsets.topic.segment.bytes int 104857600 >=1048576 ro high
  Segment size of __consumer_offsets.
`;

/** Groups with `group.protocol=consumer` (KIP-848). */
const consumerGroups = `
group.consumer.assignment.interval.ms int 1000 >=0 cluster medium
  Minimum time between assignments in a consumer group. Can be overridden per group.
group.consumer.assignors list uniform,range - ro medium
  Names of the server-side assignors that members may choose. The first is the default. Custom Java classes cannot run and are
  skipped.
group.consumer.heartbeat.interval.ms int 5000 >=1 ro medium
  Heartbeat interval for members of consumer groups. Can be overridden per group.
group.consumer.max.assignment.interval.ms int 15000 >=0 ro medium
  Upper bound for the group config consumer.assignment.interval.ms.
group.consumer.max.heartbeat.interval.ms int 15000 >=1 ro medium
  Upper bound for the group config consumer.heartbeat.interval.ms.
group.consumer.max.session.timeout.ms int 60000 >=1 ro medium
  Upper bound for the group config consumer.session.timeout.ms.
group.consumer.max.size int 2147483647 >=1 ro medium
  Maximum number of members in a consumer group.
group.consumer.migration.policy string bidirectional i{DISABLED,DOWNGRADE,UPGRADE,BIDIRECTIONAL} ro medium
  Whether a non-empty group may switch protocols: upgrade allows it when the first member with group.protocol=consumer joins,
  downgrade when the last one leaves, and bidirectional in both cases.
group.consumer.min.assignment.interval.ms int 0 >=0 ro medium
  Lower bound for the group config consumer.assignment.interval.ms.
group.consumer.min.heartbeat.interval.ms int 5000 >=1 ro medium
  Lower bound for the group config consumer.heartbeat.interval.ms.
group.consumer.min.session.timeout.ms int 45000 >=1 ro medium
  Lower bound for the group config consumer.session.timeout.ms.
group.consumer.session.timeout.ms int 45000 >=1 ro medium
  Time without a heartbeat after which a member is removed from a consumer group. Can be overridden per group.
group.coordinator.rebalance.protocols list classic,consumer,streams [consumer,classic,share,streams] ro medium
  Enabled rebalance protocols. A client with group.protocol=consumer or streams can only join if the list includes that value.
`;

const custom = `
admin.host string 127.0.0.1 - ro medium
  Address on which the console, /metrics and /health/* are served. Use 0.0.0.0 in a container.
admin.port int 9644 -1..65535 ro medium
  Port of the console, /metrics and /health/*. 0 picks a free port, and -1 disables it. If this is unset and another broker uses
  the default port, the broker takes the next free port and logs it.
jackdaw.coordinator.max.bytes long -1 >=-1 cluster medium
  Limit on the estimated memory for the groups, members, committed offsets and transactional IDs that this broker coordinates.
  At the limit, new groups and IDs get a retriable error, and existing ones keep working. -1 means 1/4 of the broker's memory.
jackdaw.memory.bytes long -1 134217728..1125899906842624|-1 ro medium
  The memory from which this broker sizes its pools and limits. Set it if the broker shares its machine or container. With
  --brokers, it applies to each broker. -1 means all the memory that the broker detects, which also caps any other value.
jackdaw.max.batch.bytes int -1 1..2147483639|-1 cluster medium
  Upper limit for every topic's max.message.bytes and max.decompressed.message.bytes. -1 means a tenth of the broker's memory, at
  most 256 MiB, or the broker's message.max.bytes or max.decompressed.message.bytes if one of them is set higher.
jackdaw.schedule.max.bytes long -1 >=-1 cluster medium
  Limit on the estimated memory for pending records in the schedule and retry partitions that this broker leads. Batches that
  would exceed it are rejected. -1 means a fifth of the broker's memory.
jackdaw.share.state.max.bytes long -1 >=-1 cluster medium
  Limit on the estimated memory for record state in the share partitions that this broker leads or coordinates. At the limit,
  share consumers get fewer records. -1 means up to 1/12 of the broker's memory (1/24 at 1 GiB).
jackdaw.max.config.bytes long -1 >=-1 cluster low
  Limit on the estimated memory for topic configs, and separately for the configs of groups, mirrors and metrics subscriptions.
  The controller rejects changes that would exceed it. -1 means 1/24 of the controller's memory.
jackdaw.max.replicas.per.broker int -1 >=-1 cluster medium
  The controller rejects new partitions if brokers would host more replicas than this on average. -1 means one replica per 64 KiB
  of the controller's memory, or per 4 KiB on a dedicated controller.
jackdaw.max.request.elements int -1 1000..4000000|-1 cluster medium
  Maximum number of array elements (topics, partitions, names) and tagged fields in one request. Every 64 bytes of a string count
  as another element. -1 means one for each 4 KiB of the broker's memory, between 200000 and 2000000.
jackdaw.validation.threads int -1 -1..64 ro low
  Maximum number of threads that decompress and validate produced batches. They start when needed and stop when idle. With 0,
  the event loop validates every batch. With -1, there is one for each core beyond the first, at most four, and at most one for
  each 512 MiB of the memory limit.
jackdaw.console string on {on,read-only,off} ro medium
  Whether the admin port serves the web console: on, read-only or off. If unset, the console is read-only when the port is
  reachable from other machines and the cluster has no authentication.
jackdaw.console.command string jackdaw - ro low
  Prefix of the commands that the console displays, such as docker compose exec broker-1 jackdaw.
jackdaw.console.dev.options string null - ro low
  Set by jackdaw dev up: the options that other jackdaw dev commands need to find this cluster.
jackdaw.console.oidc.client.id string null - ro medium
  The console's client id at the OpenID Connect provider, which enables single sign-on.
jackdaw.console.oidc.client.secret password null - ro medium
  That client's secret, unless it is a public client.
jackdaw.console.oidc.issuer.url string null @url ro low
  The provider's URL, if it differs from sasl.oauthbearer.expected.issuer.
jackdaw.console.oidc.parameters string '' - ro low
  Additional parameters of the console's login requests, in the form of a URL's query. Auth0, for example, needs audience=NAME.
jackdaw.console.oidc.scope string profile - ro low
  Space-separated scopes that the console requests besides openid.
jackdaw.console.port int -1 -1..65535 ro medium
  A second port for the console, which does not serve /metrics. Publish it instead of the admin port, whose host and TLS settings
  it shares. With several brokers on a machine, each gets its own, as for listeners. -1 disables it.
jackdaw.console.public.metrics boolean false - ro low
  Whether /metrics is also served to requests that arrive through jackdaw.console.url. It always is if the console has no login.
jackdaw.console.url string null @url ro low
  External URL of the console behind a proxy or ingress, including its path, such as https://ops.example.com/jackdaw/.
jackdaw.durability string fsync {fsync,page-cache} ro high
  When a replica acknowledges a record. fsync: after it is flushed to disk. page-cache: after it is written to the page cache, as
  in Kafka, so a simultaneous power failure on all replicas can lose acknowledged records.
jackdaw.http.proxy password null - ro medium
  Proxy for requests to the object store and to identity providers: a URL such as http://proxy.example.com:3128, or env to use
  HTTPS_PROXY, HTTP_PROXY and NO_PROXY. If unset or off, the broker connects directly. The URL may have a user name and password.
jackdaw.instance int 1 >=1 ro low
  Number of this broker on its machine, set by --instance. Replicas of a partition prefer brokers with the same number, which
  keeps the number of replication streams low. Brokers with equal numbers on one machine are ordered by node.id.
jackdaw.machine string null @machine ro medium
  Name of the machine that this broker runs on. Defaults to the host name, so set it if a machine runs several containers.
  Replicas are spread over racks and then over machines.
jackdaw.ready.settled.timeout.ms int 0 >=0 ro medium
  How long /health/ready waits after startup for /health/settled to succeed. This keeps an orchestrator from restarting the next
  broker too early. If no broker is ready, one that has caught up stops waiting. 0 disables the wait.
jackdaw.handover.timeout.ms int 20000 >=5000 cluster medium
  How long a stopping broker, or a planned leader change, may take to hand unreplicated acks=1 records to the new leader. Whatever
  stops the broker must allow at least 10 seconds more, so that it can close its logs.
jackdaw.shutdown.disk.timeout.ms int 20000 >=1000 ro low
  A stopping broker gives up on a disk that has finished none of its pending operations for this long, and recovers that directory
  at the next start. A slow disk that makes progress has no time limit.
jackdaw.log.min.free.bytes long 268435456 >=0 ro medium
  Writes are rejected while a log directory has less free space than this, or than 5% of the disk if that is smaller. This leaves
  room for metadata, checkpoints and deletion. 0 lets records fill the disk.
log.format string auto {auto,json,pretty} ro low
  Log output format. auto means pretty on a terminal and JSON otherwise.
log.level string info {trace,debug,info,warn,error,fatal,silent} ro low
  Minimum level of the messages that are logged.
metrics.per.partition string auto {auto,on,off} ro low
  Whether /metrics includes per-partition series. auto includes them for up to 2,000 local partitions.
`;

/** The URL must include a host, because requests are checked against it. */
const url: CustomRule = {
  text: 'http://host/path or https://host/path',
  check: (value) =>
    value === null || /^https?:\/\/[^\s/?#]+(\/[^\s?#]*)?$/.test(String(value))
      ? null
      : 'must be a URL such as https://ops.example.com/jackdaw/',
};
/** Validates a machine name. 253 characters fit any DNS name, and therefore the name of any host or Kubernetes node. */
const machine: CustomRule = {
  text: '1 to 253 printable ASCII characters without spaces',
  check: (value) =>
    value === null || /^[!-~]{1,253}$/.test(String(value))
      ? null
      : 'must be 1 to 253 printable ASCII characters without spaces, such as a host name',
};
const perAddress: CustomRule = {
  text: 'be address:limit pairs',
  check: (value) =>
    perAddressLimits(String(value)) === null
      ? 'expected address:limit pairs, such as 10.0.0.1:100,10.0.0.2:200; host names are not resolved'
      : null,
};
const rules: ReadonlyMap<string, CustomRule> = new Map([
  ['url', url],
  ['machine', machine],
  ['per-address', perAddress],
]);

export const serverBrokerKeys = readKeyTable(
  [identity, quorum, replication, topics, network, transactions, groups, consumerGroups, custom],
  { status: 'honoured', rules },
);
