/**
 * Broker keys that Jackdaw honours, but for those about logs: identity, listeners, quorum, replication, topics,
 * network, groups, and Jackdaw's own. Names, ranges and defaults are Kafka's where the documentation does not say
 * otherwise; where Kafka's default would stop a newcomer (no `node.id`, no `process.roles`), there is one here.
 */

import type { ConfigKey } from './config-key.ts';
import { readKeyTable, type CustomRule } from './key-table.ts';

const identity = `
advertised.listeners list null - ro high
  Addresses that clients are told to connect to, as NAME://host:port; unset, those of listeners. 0.0.0.0 is refused.
broker.id int -1 >=-1 ro high
  Kafka's older name of node.id; when both are set they must agree.
broker.rack string null - ro medium
  Rack or zone of this broker, for placing replicas apart.
cluster.id string null - ro high
  Identity of the cluster, any text up to 64 characters; unset, the first leader of the quorum makes one.
controller.listener.names list CONTROLLER - ro high
  The listener on which brokers speak to each other by gRPC. Not spoken by Kafka clients.
controller.quorum.auto.join.enable boolean false - ro low
  Whether a node with the controller role makes itself a voter once it follows the quorum. Off, an operator adds it.
controller.quorum.bootstrap.servers list '' - ro high
  Where to find the quorum, as host:port of controller listeners: some of a cluster that runs, to join it. The node learns the
  cluster's id, the voters and, without node.id, a free id. This node's address alone starts a cluster of one.
controller.quorum.voters list '' - ro high
  The brokers with which the metadata quorum of a new cluster begins, as id@host:port of their controller listeners: 1, 3 or 5,
  the same list on each of them. From kraft.version 1 on the quorum itself knows who votes. Unset, this node alone.
inter.broker.listener.name string null - ro medium
  Kafka listener whose advertised address is given to brokers that ask like clients; replication itself uses gRPC.
listener.security.protocol.map string CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT - ro low
  Security protocol of each listener name: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener that is not named here
  has the protocol that is its name, or else PLAINTEXT.
listeners list PLAINTEXT://localhost:9092,CONTROLLER://localhost:9192 - ro high
  Addresses to listen on, as NAME://host:port. An empty host is every interface; port 0 takes a free port. Without an
  entry for the controller listener, it gets the host of the first listener and its port + 100.
node.id int 1 >=0 ro high
  Number of this node, different on every broker of a cluster. A node that joins one by controller.quorum.bootstrap.servers gets
  a free one when this is unset.
process.roles list broker,controller [broker,controller] ro high
  What this node does: broker (data), controller (votes on metadata), or both.
`;

const quorum = `
broker.disconnect.fencing.ms int 1000 >=0 ro medium
  How long after a broker's control connection broke the controller waits for it to come back before it fences it; a broker
  at whose address nothing listens any more is not waited for. Jackdaw's own: Kafka waits for broker.session.timeout.ms in
  every case, which stays the limit for brokers that fall silent without closing.
broker.heartbeat.interval.ms int 2000 >=1 ro medium
  How often a broker tells the controller that it is alive.
broker.session.timeout.ms int 9000 >=1 ro medium
  Silence after which the controller fences a broker and moves its leaderships. At least twice the heartbeat interval.
controller.quorum.election.timeout.ms int 1000 >=10 ro high
  Shortest time that a voter goes without a word from the quorum's leader, or without enough votes, before it stands for
  election; the longest is twice that.
metadata.log.dir string null - ro high
  Directory of the metadata log; unset, the first of log.dirs.
metadata.log.max.record.bytes.between.snapshots long 20971520 >=1 ro high
  Bytes of new metadata records after which a snapshot is taken.
metadata.log.max.snapshot.interval.ms long 3600000 >=0 ro high
  Longest time between two snapshots while there is anything new; 0 is no limit.
`;

const replication = `
auto.leader.rebalance.enable boolean true - ro high
  Whether the controller moves leadership back to the preferred replicas.
controlled.shutdown.enable boolean true - ro medium
  Whether a stopping broker hands over its leaderships first.
leader.imbalance.check.interval.seconds long 300 >=1 ro high
  How often the controller looks for leaders that are not the preferred ones.
replica.fetch.backoff.ms int 1000 >=0 ro medium
  Longest wait before a follower's next try after an error; the first is 20 ms, and each failure doubles it.
replica.fetch.max.bytes int 1048576 >=0 ro medium
  Bytes that a leader reads from one partition at once for a follower; a larger first batch still goes whole. More than 512
  KiB counts as 512 KiB.
replica.fetch.response.max.bytes int 10485760 >=0 ro medium
  Bytes of one replication message, all partitions together, but for the read that passes it. More than 1 MiB counts as 1
  MiB.
replica.high.watermark.checkpoint.interval.ms long 5000 >=1 ro high
  How often the high watermarks are written.
replica.lag.time.max.ms long 30000 >=1 ro high
  How long a follower may be behind before the leader takes it out of the ISR.
`;

const topics = `
auto.create.topics.enable boolean true - ro high
  Whether asking for an unknown topic creates it.
default.replication.factor int 1 >=1 ro medium
  Replicas of a topic that is created without a number. At most as many as there are brokers.
delete.topic.enable boolean true - ro high
  Whether topics may be deleted.
num.partitions int 1 >=1 ro medium
  Partitions of a topic that is created without a number.
producer.id.expiration.ms int 86400000 >=1 cluster low
  How long a partition remembers an idle idempotent producer.
`;

const network = `
connections.max.idle.ms long 600000 - ro medium
  Idle time after which a connection is closed; negative is never.
fetch.max.bytes int 57671680 >=1024 ro medium
  Most bytes in one fetch response; a larger first batch still goes whole.
max.connection.creation.rate int 2147483647 >=0 cluster medium
  New client connections of this broker in a second; more wait until their turn comes. Those to
  inter.broker.listener.name do not count.
max.connections int 10000 >=0 cluster medium
  Open client connections of this broker; one more is closed at once. The listener of
  inter.broker.listener.name may have as many again.
max.connections.per.ip int 2147483647 >=0 cluster medium
  Open client connections from one address.
max.connections.per.ip.overrides string '' - cluster medium
  Other numbers than max.connections.per.ip for single addresses, as 10.0.0.1:100,10.0.0.2:200.
max.decompressed.message.bytes int 104857600 1..2147483639 cluster medium
  Default of the topic configuration of the same name.
max.incremental.fetch.session.cache.slots int 1000 >=0 ro medium
  Fetch sessions that are remembered; 0 makes every fetch a full one.
max.request.partition.size.limit int 2000 >=1 ro medium
  Most partitions in one answer to DescribeTopicPartitions; the client asks for the rest.
request.timeout.ms int 30000 >=1 ro high
  Longest wait of a broker for the controller's answer to a client's request that brings no timeout of its own.
socket.listen.backlog.size int 50 >=1 ro medium
  Connections that the operating system holds until they are accepted.
queued.max.request.bytes long -1 - ro medium
  Memory for the requests of all connections, from their first byte to their response; connections wait when it is full.
  -1 is up to a fifth of the broker's memory (a tenth of 1 GiB). A value below socket.request.max.bytes counts as that.
socket.request.max.bytes int 104857600 >=1 ro high
  Largest request; a connection that announces a larger one is closed.
`;

const transactions = `
transaction.max.timeout.ms int 900000 >=1 ro high
  Longest transaction timeout that a producer may ask for.
transaction.partition.verification.enable boolean true - cluster low
  Whether the coordinator is asked before a transaction's first batch in a partition, for producers older than Kafka 4.0.
  Newer ones need it in any case.
transaction.remove.expired.transaction.cleanup.interval.ms int 3600000 >=1 ro low
  How often transactional ids that have expired are looked for.
transaction.state.log.load.buffer.size int 5242880 >=1 ro high
  Bytes of one read while a coordinator loads its transactions.
transaction.state.log.min.isr int 2 >=1 ro high
  min.insync.replicas of __transaction_state. Less where the topic has fewer replicas than were asked for.
transaction.state.log.num.partitions int 50 >=1 ro high
  Partitions of __transaction_state when it is created.
transaction.state.log.replication.factor short 3 >=1 ro high
  Replicas of __transaction_state when it is created; at most as many as there are brokers.
transaction.state.log.segment.bytes int 104857600 >=1 ro high
  Segment size of __transaction_state; past it, the live state of a partition is written anew.
transactional.id.expiration.ms int 604800000 >=1 ro high
  How long an idle transactional id is remembered.
`;

const groups = `
group.initial.rebalance.delay.ms int 3000 >=0 ro medium
  How long a new group waits for further members before its first assignment.
group.max.session.timeout.ms int 1800000 >=1 ro medium
  Longest session timeout that a member may ask for.
group.max.size int 2147483647 >=1 ro medium
  Most members of one group.
group.min.session.timeout.ms int 6000 >=1 ro medium
  Shortest session timeout that a member may ask for.
offset.metadata.max.bytes int 4096 >=0 ro high
  Longest text that a client may store with a committed offset.
offsets.commit.timeout.ms int 5000 >=1 ro high
  How long a commit waits for its replicas.
offsets.load.buffer.size int 5242880 >=1 ro high
  Bytes read at once when a coordinator loads a partition of __consumer_offsets.
offsets.retention.check.interval.ms long 600000 >=1 ro high
  How often expired offsets are looked for.
offsets.retention.minutes int 10080 >=1 ro high
  How long the offsets of a group without members are kept.
offsets.topic.num.partitions int 50 >=1 ro high
  Partitions of __consumer_offsets, fixed when it is created.
offsets.topic.replication.factor short 3 >=1 ro high
  Replicas of __consumer_offsets. When it is created, capped to the number of brokers, so that one broker is enough to
  start with (Kafka refuses instead).
offsets.topic.segment.bytes int 104857600 >=1048576 ro high
  Segment size of __consumer_offsets.
`;

/** Groups with `group.protocol=consumer` (KIP-848). */
const consumerGroups = `
group.consumer.assignment.interval.ms int 1000 >=0 cluster medium
  Shortest time between two assignments of a consumer group. Groups may have their own.
group.consumer.assignors list uniform,range - ro medium
  Assignors that members may choose, by name; the first is that of groups that choose none. Java classes of your own cannot
  run here and are passed over.
group.consumer.heartbeat.interval.ms int 5000 >=1 ro medium
  How often members of consumer groups send a heartbeat. Groups may have their own interval.
group.consumer.max.assignment.interval.ms int 15000 >=0 ro medium
  Longest assignment interval that a group may have.
group.consumer.max.heartbeat.interval.ms int 15000 >=1 ro medium
  Longest heartbeat interval that a group may have.
group.consumer.max.session.timeout.ms int 60000 >=1 ro medium
  Longest session timeout that a group may have.
group.consumer.max.size int 2147483647 >=1 ro medium
  Most members of one consumer group.
group.consumer.migration.policy string bidirectional i{DISABLED,DOWNGRADE,UPGRADE,BIDIRECTIONAL} ro medium
  Whether a group changes its protocol while it has members: upgrade, when the first member with group.protocol=consumer joins;
  downgrade, when the last one leaves; bidirectional, both.
group.consumer.min.assignment.interval.ms int 0 >=0 ro medium
  Shortest assignment interval that a group may have.
group.consumer.min.heartbeat.interval.ms int 5000 >=1 ro medium
  Shortest heartbeat interval that a group may have.
group.consumer.min.session.timeout.ms int 45000 >=1 ro medium
  Shortest session timeout that a group may have.
group.consumer.session.timeout.ms int 45000 >=1 ro medium
  Silence after which a member of a consumer group is removed. Groups may have their own timeout.
group.coordinator.rebalance.protocols list classic,consumer,streams [consumer,classic,share,streams] ro medium
  Without consumer in this list, no consumer with group.protocol=consumer can join a group.
`;

const own = `
admin.host string 127.0.0.1 - ro medium
  Address on which the console, /metrics and /health/* are served. Set 0.0.0.0 inside a container.
admin.port int 9644 -1..65535 ro medium
  Port of the console, /metrics and /health/*; 0 takes a free port, -1 serves nothing. Unset, a broker steps aside while another
  one has the port, to the next that is free, and says so in its log.
jackdaw.coordinator.max.bytes long -1 >=-1 ro medium
  Estimated memory for the groups, members, committed offsets and transactional ids that this broker coordinates. Requests that
  would add more are rejected. -1 is up to an eighth of the broker's memory (a sixteenth of 1 GiB).
jackdaw.schedule.max.bytes long -1 >=-1 ro medium
  Estimated memory for the pending records of the schedule and retry partitions that this broker leads. Batches that would add
  more are rejected. -1 is a fifth of the broker's memory.
jackdaw.share.state.max.bytes long -1 >=-1 ro medium
  Estimated memory for the state of records in the share partitions that this broker leads, and again in those that it
  coordinates. Beyond it, share consumers get fewer records. -1 is up to a sixteenth of the broker's memory (1/32 of 1 GiB).
jackdaw.max.config.bytes long -1 >=-1 cluster low
  Estimated memory for the configs of all topics, and separately for those of all groups, mirrors and metrics subscriptions.
  The controller rejects changes that would add more. -1 is 1/32 of the controller's memory.
jackdaw.max.replicas.per.broker int -1 >=-1 cluster medium
  The controller rejects new partitions if brokers would host more replicas than this on average. -1 is one replica for each
  64 KiB of the controller's memory, or for each 4 KiB if the controller is not a broker.
jackdaw.max.request.elements int 200000 1000..4000000 ro medium
  Most array elements (topics, partitions, names) and tagged fields in one request. Each 64 bytes of a string count as one more.
jackdaw.console string on {on,read-only,off} ro medium
  Whether the admin port serves the web console: on, read-only (it changes nothing), or off. Unset, it is read-only where the port
  can be reached from other machines and the cluster has no users.
jackdaw.console.command string jackdaw - ro low
  How people call the jackdaw command where they read the console, such as docker compose exec broker-1 jackdaw. The console
  shows commands that begin so.
jackdaw.console.dev.options string null - ro low
  Set by jackdaw dev up: the options with which jackdaw dev kill and its like find this cluster.
jackdaw.console.url string null @url ro low
  The address under which people reach the console through a proxy or an ingress, with its path, such as
  https://ops.example.com/jackdaw/.
jackdaw.durability string fsync {fsync,page-cache} ro high
  fsync: a record counts as written when it is on disk. page-cache: when the operating system has it, as Kafka does;
  a power cut on all replicas at once can then lose acknowledged records.
jackdaw.ready.settled.timeout.ms int 0 >=0 ro medium
  After a start, /health/ready waits up to this time until /health/settled is true, so that an orchestrator that goes by it
  restarts no second broker too early; 0 is off.
jackdaw.log.min.free.bytes long 268435456 >=0 ro medium
  Records are refused, as on a full disk, while a log directory has less than this free (or less than a twentieth of the
  disk, where that is less), so that metadata, checkpoints and deletion go on. 0 lets records fill the disk.
log.format string auto {auto,json,pretty} ro low
  Form of the log lines; auto is pretty on a terminal and JSON elsewhere.
log.level string info {trace,debug,info,warn,error,fatal,silent} ro low
  Least severe log line that is written.
metrics.per.partition string auto {auto,on,off} ro low
  Whether /metrics has one series for each partition; auto stops at 2,000 local partitions.
`;

/** Without a host there is nothing to compare a request with. */
const url: CustomRule = {
  text: 'http://host/path or https://host/path',
  check: (value) =>
    value === null || /^https?:\/\/[^\s/?#]+(\/[^\s?#]*)?$/.test(String(value))
      ? null
      : 'it must be like https://ops.example.com/jackdaw/',
};
const rules: ReadonlyMap<string, CustomRule> = new Map([['url', url]]);

export const serverBrokerKeys: readonly ConfigKey[] = [
  identity,
  quorum,
  replication,
  topics,
  network,
  transactions,
  groups,
  consumerGroups,
  own,
].flatMap((text) => readKeyTable(text, { status: 'honoured', rules }));
