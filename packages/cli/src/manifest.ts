/**
 * The list of all commands, from which help and completion are generated. A command's module is loaded only when it runs.
 */
import type { CommandEntry, CommandGroup } from './command.ts';

export const groups: readonly CommandGroup[] = [
  {
    name: 'server',
    describe: 'Run one broker',
    commands: [
      {
        usage: 'start',
        describe: 'Start a broker in this process',
        load: () => import('./commands/server/start.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'format',
        describe: 'Format a data directory (optional; start does this automatically)',
        load: () => import('./commands/server/format.ts'),
      },
      {
        usage: 'reset-password <name>',
        describe: "Reset a user's password through a running broker's data directory, without logging in",
        load: () => import('./commands/server/reset-password.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'recover-quorum',
        describe: 'Make this stopped node the only voter, after a majority of the voters was lost for good',
        load: () => import('./commands/server/recover-quorum.ts'),
        isDestructive: true,
      },
      {
        usage: 'rejoin',
        describe: 'Prepare this stopped node to join a quorum that was recovered on another node',
        load: () => import('./commands/server/rejoin.ts'),
        isDestructive: true,
      },
      {
        usage: 'random-uuid',
        describe: 'Generate a cluster id, like kafka-storage random-uuid',
        load: () => import('./commands/server/random-uuid.ts'),
      },
      {
        usage: 'check-config',
        describe: 'Validate a configuration',
        load: () => import('./commands/server/check-config.ts'),
      },
      {
        usage: 'print-config',
        describe: "Print each config's effective value and source",
        load: () => import('./commands/server/print-config.ts'),
      },
    ],
  },
  {
    name: 'dev',
    describe: 'Run a local cluster for development and failure testing',
    commands: [
      { usage: 'up', describe: 'Start the brokers', load: () => import('./commands/dev/up.ts'), hasGracefulShutdown: true },
      { usage: 'down', describe: 'Stop all brokers', load: () => import('./commands/dev/down.ts') },
      {
        usage: 'status',
        describe: 'List the brokers with pids, ports and states',
        load: () => import('./commands/dev/status.ts'),
      },
      {
        usage: 'kill <id>',
        describe: 'Kill a broker with SIGKILL to simulate a crash',
        load: () => import('./commands/dev/kill.ts'),
      },
      {
        usage: 'start [id]',
        describe: 'Restart a broker, or all stopped brokers',
        load: () => import('./commands/dev/start.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'add [count]',
        describe: 'Add brokers to the running cluster',
        load: () => import('./commands/dev/add.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'remove <id>',
        aliases: ['rm'],
        describe: 'Drain, stop and unregister a broker',
        load: () => import('./commands/dev/remove.ts'),
        isDestructive: true,
        hasGracefulShutdown: true,
      },
      { usage: 'pause <id>', describe: 'Pause a broker (SIGSTOP)', load: () => import('./commands/dev/pause.ts') },
      { usage: 'resume <id>', describe: 'Resume a paused broker (SIGCONT)', load: () => import('./commands/dev/resume.ts') },
      { usage: 'slow-disk <id>', describe: 'Delay every fsync of a broker', load: () => import('./commands/dev/slow-disk.ts') },
      { usage: 'hang-disk <id>', describe: "Make a broker's fsyncs hang", load: () => import('./commands/dev/hang-disk.ts') },
      {
        usage: 'restore-disk <id>',
        describe: 'Undo slow-disk or hang-disk',
        load: () => import('./commands/dev/restore-disk.ts'),
      },
    ],
  },
  {
    name: 'security',
    describe: 'Set up TLS and authentication for a cluster on an untrusted network',
    commands: [
      {
        usage: 'init',
        describe: 'Create a CA, certificates, an initial user and configuration files',
        load: () => import('./commands/security/init.ts'),
      },
      {
        usage: 'issue <name>',
        describe: 'Issue a certificate for a broker or a client',
        load: () => import('./commands/security/issue.ts'),
      },
    ],
  },
  {
    name: 'topic',
    describe: 'Create, show, change and delete topics',
    commands: [
      { usage: 'create [topics..]', describe: 'Create topics', load: () => import('./commands/topic/create.ts') },
      { usage: 'list', aliases: ['ls'], describe: 'List topics', load: () => import('./commands/topic/list.ts') },
      {
        usage: 'describe [topics..]',
        aliases: ['info'],
        describe: 'Show partitions, leaders, replicas and configs',
        load: () => import('./commands/topic/describe.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'usage <topic>',
        describe: "Show a topic's recent producers and readers",
        load: () => import('./commands/topic/usage.ts'),
      },
      {
        usage: 'alter [topics..]',
        describe: 'Add partitions, set or remove configs',
        load: () => import('./commands/topic/alter.ts'),
      },
      {
        usage: 'delete [topics..]',
        aliases: ['rm'],
        describe: 'Delete topics and their records',
        load: () => import('./commands/topic/delete.ts'),
        isDestructive: true,
      },
      {
        usage: 'config <action> <topic> [entries..]',
        describe: 'Read and write configs: get, set, unset',
        load: () => import('./commands/topic/config.ts'),
      },
      {
        usage: 'trim <topic>',
        aliases: ['trim-prefix'],
        describe: "Delete a topic's oldest records, or all of them",
        load: () => import('./commands/topic/trim.ts'),
        isDestructive: true,
      },
      {
        usage: 'produce [topic]',
        describe: 'The same as jackdaw produce',
        load: () => import('./commands/produce.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'consume [topics..]',
        describe: 'The same as jackdaw consume',
        load: () => import('./commands/consume.ts'),
        hasGracefulShutdown: true,
      },
    ],
  },
  {
    name: 'partition',
    describe: 'Reassign partitions and elect leaders',
    commands: [
      {
        usage: 'move [partitions..]',
        describe: 'Reassign partitions to other brokers',
        load: () => import('./commands/partition/move.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'reassign',
        describe: 'Execute a kafka-reassign-partitions JSON plan',
        load: () => import('./commands/partition/reassign.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'list [partitions..]',
        aliases: ['ls'],
        describe: 'Show running reassignments and their progress',
        load: () => import('./commands/partition/list.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'elect [partitions..]',
        describe: 'Move leaderships back to the preferred replicas, or force an unclean election',
        load: () => import('./commands/partition/elect.ts'),
      },
    ],
  },
  {
    name: 'group',
    describe: 'Describe and delete consumer groups, and reset offsets',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List groups', load: () => import('./commands/group/list.ts') },
      {
        usage: 'describe [groups..]',
        describe: 'Show offsets, lag, members or state',
        load: () => import('./commands/group/describe.ts'),
      },
      {
        usage: 'peek [group]',
        describe: 'Show the records that a group reads next',
        load: () => import('./commands/group/peek.ts'),
      },
      {
        usage: 'skip [group]',
        describe: 'Copy or skip the record that blocks a partition',
        load: () => import('./commands/group/skip.ts'),
      },
      {
        usage: 'reset-offsets [group]',
        describe: "Reset a group's offsets (a preview unless --execute is given)",
        load: () => import('./commands/group/reset-offsets.ts'),
      },
      {
        usage: 'delete [groups..]',
        describe: 'Delete groups and their offsets',
        load: () => import('./commands/group/delete.ts'),
        isDestructive: true,
      },
      {
        usage: 'config <action> <group> [entries..]',
        describe: 'Read and write configs: get, set, unset',
        load: () => import('./commands/group/config.ts'),
      },
    ],
  },
  {
    name: 'transaction',
    aliases: ['txn'],
    describe: 'Inspect and abort transactions',
    commands: [
      {
        usage: 'list',
        aliases: ['ls'],
        describe: 'List transactional ids with their states',
        load: () => import('./commands/transaction/list.ts'),
      },
      {
        usage: 'describe <ids..>',
        describe: "Show a transaction's producer, age and partitions",
        load: () => import('./commands/transaction/describe.ts'),
      },
      {
        usage: 'find-hanging [topics..]',
        describe: 'Find hanging transactions',
        load: () => import('./commands/transaction/find-hanging.ts'),
      },
      {
        usage: 'abort [id]',
        describe: 'Abort an open or hanging transaction',
        load: () => import('./commands/transaction/abort.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'broker',
    describe: 'Show, drain and remove brokers',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List brokers', load: () => import('./commands/broker/list.ts') },
      {
        usage: 'describe <id>',
        describe: 'Show one broker: leaders, disks, configs',
        load: () => import('./commands/broker/describe.ts'),
      },
      {
        usage: 'config <action> <id> [entries..]',
        describe: 'Read and write dynamic configs: get, set, unset',
        load: () => import('./commands/broker/config.ts'),
      },
      {
        usage: 'disks [id]',
        describe: 'Show log directories with their size, free space, partitions and state',
        load: () => import('./commands/broker/disks.ts'),
      },
      {
        usage: 'drain <ids..>',
        describe: 'Move all replicas off a broker',
        load: () => import('./commands/broker/drain.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'remove <id>',
        aliases: ['rm'],
        describe: 'Unregister a drained and stopped broker',
        load: () => import('./commands/broker/remove.ts'),
        isDestructive: true,
      },
      {
        usage: 'sideline <id>',
        describe: "Move a broker's leaderships away, and stop waiting for it",
        load: () => import('./commands/broker/sideline.ts'),
      },
      {
        usage: 'readmit <id>',
        describe: 'Let a sidelined broker rejoin the ISRs and lead',
        load: () => import('./commands/broker/readmit.ts'),
      },
    ],
  },
  {
    name: 'cluster',
    describe: 'Inspect and manage the cluster',
    commands: [
      {
        usage: 'info',
        aliases: ['metadata'],
        describe: 'Cluster id, controller, brokers, counts',
        load: () => import('./commands/cluster/info.ts'),
      },
      {
        usage: 'health',
        describe: "Check the cluster's health",
        load: () => import('./commands/cluster/health.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'ping',
        describe: 'Log in to the bootstrap server, without contacting other brokers',
        load: () => import('./commands/cluster/ping.ts'),
      },
      {
        usage: 'restart-safe [id]',
        describe: 'Check whether a broker or machine can be stopped without downtime',
        load: () => import('./commands/cluster/restart-safe.ts'),
      },
      {
        usage: 'balance',
        describe: "Show the cluster's balance, or start, pause and resume balancing",
        load: () => import('./commands/cluster/balance.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'features [action]',
        describe: 'Show feature levels, or raise them after a rolling upgrade',
        load: () => import('./commands/cluster/features.ts'),
      },
      {
        usage: 'claim-store',
        describe: 'Take over the object store after a rollback of the disks',
        load: () => import('./commands/cluster/claim-store.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'quorum',
    describe: 'The metadata quorum',
    commands: [
      {
        usage: 'status',
        describe: 'Leader, term, voters, observers and their lag',
        load: () => import('./commands/quorum/status.ts'),
      },
      { usage: 'add <id>', describe: 'Add a voter to the quorum', load: () => import('./commands/quorum/add.ts') },
      {
        usage: 'remove <id>',
        describe: 'Remove a voter from the quorum',
        load: () => import('./commands/quorum/remove.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'acl',
    describe: 'Manage ACLs',
    commands: [
      {
        usage: 'list [user]',
        aliases: ['ls'],
        describe: 'List ACLs',
        load: () => import('./commands/acl/list.ts'),
      },
      {
        usage: 'allow <user> [operations..]',
        describe: 'Create an ACL that allows operations',
        load: () => import('./commands/acl/allow.ts'),
      },
      {
        usage: 'deny <user> [operations..]',
        describe: 'Create an ACL that denies operations, overriding any allow ACL',
        load: () => import('./commands/acl/deny.ts'),
      },
      {
        usage: 'remove [user] [operations..]',
        aliases: ['rm'],
        describe: 'Delete ACLs',
        load: () => import('./commands/acl/remove.ts'),
        isDestructive: true,
      },
      {
        usage: 'test <user> [operations..]',
        describe: 'Check whether a user is authorized, and show the matching ACL',
        load: () => import('./commands/acl/test.ts'),
      },
    ],
  },
  {
    name: 'user',
    describe: 'Manage SCRAM users',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List users', load: () => import('./commands/user/list.ts') },
      { usage: 'create <name>', describe: 'Create a user', load: () => import('./commands/user/create.ts') },
      { usage: 'password <name>', describe: "Change a user's password", load: () => import('./commands/user/password.ts') },
      {
        usage: 'import <files..>',
        describe: 'Import SCRAM users and their credentials from Kafka',
        load: () => import('./commands/user/import.ts'),
      },
      {
        usage: 'delete <names..>',
        aliases: ['rm'],
        describe: 'Delete users',
        load: () => import('./commands/user/delete.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'client',
    describe: 'Show connected clients and their metrics',
    commands: [
      {
        usage: 'list',
        aliases: ['ls'],
        describe: 'List clients with their latency, retries and errors',
        load: () => import('./commands/client/list.ts'),
      },
      {
        usage: 'describe <id>',
        describe: 'Show the metrics that a client last pushed',
        load: () => import('./commands/client/describe.ts'),
      },
      {
        usage: 'subscribe [name]',
        describe: 'Create or replace a subscription, which makes clients push metrics',
        load: () => import('./commands/client/subscribe.ts'),
      },
      {
        usage: 'unsubscribe [name]',
        describe: 'Delete a subscription',
        load: () => import('./commands/client/unsubscribe.ts'),
        isDestructive: true,
      },
      { usage: 'subscriptions', describe: 'List subscriptions', load: () => import('./commands/client/subscriptions.ts') },
    ],
  },
  {
    name: 'quota',
    describe: 'Manage client quotas',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List quotas', load: () => import('./commands/quota/list.ts') },
      { usage: 'set [limits..]', describe: 'Set quotas', load: () => import('./commands/quota/set.ts') },
      {
        usage: 'remove [limits..]',
        aliases: ['rm'],
        describe: 'Remove quotas',
        load: () => import('./commands/quota/remove.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'schema',
    describe: 'Manage schemas in the schema registry',
    commands: [
      {
        usage: 'list [prefix]',
        aliases: ['ls'],
        describe: 'List subjects with their latest versions',
        load: () => import('./commands/schema/list.ts'),
      },
      {
        usage: 'versions <subject>',
        describe: 'List all versions of a subject',
        load: () => import('./commands/schema/versions.ts'),
      },
      {
        usage: 'get [subject] [version]',
        describe: 'Print a schema, by subject or by id',
        load: () => import('./commands/schema/get.ts'),
      },
      {
        usage: 'register <subject> [file]',
        aliases: ['add'],
        describe: 'Register a new version of a subject',
        load: () => import('./commands/schema/register.ts'),
      },
      {
        usage: 'check <subject> [file]',
        describe: "Check a schema's compatibility with the registered versions",
        load: () => import('./commands/schema/check.ts'),
      },
      {
        usage: 'delete <subject> [version]',
        aliases: ['rm'],
        describe: 'Delete a subject or one of its versions',
        load: () => import('./commands/schema/delete.ts'),
        isDestructive: true,
      },
      {
        usage: 'compat [subject] [level]',
        describe: 'Show or set the compatibility level',
        load: () => import('./commands/schema/compat.ts'),
      },
    ],
  },
  {
    name: 'backup',
    describe: 'Inspect and manage the continuous backup',
    commands: [
      {
        usage: 'status',
        describe: 'Show the newest restore point and any problems',
        load: () => import('./commands/backup/status.ts'),
      },
      { usage: 'list', describe: 'List the restore points in a store', load: () => import('./commands/backup/list.ts') },
      { usage: 'verify', describe: 'Download and check a restore point', load: () => import('./commands/backup/verify.ts') },
      {
        usage: 'rehearse',
        describe: 'Restore a point into a temporary directory, start it and time it',
        load: () => import('./commands/backup/rehearse.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'start-over',
        describe: 'Begin again in a store that has lost all restore points',
        load: () => import('./commands/backup/start-over.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'mirror',
    describe: 'Mirror topics from another cluster, preserving offsets',
    commands: [
      {
        usage: 'create <name>',
        describe: 'Start mirroring topics, group offsets and configs from a running Kafka',
        load: () => import('./commands/mirror/create.ts'),
      },
      { usage: 'status [name]', describe: 'Show mirroring progress', load: () => import('./commands/mirror/status.ts') },
      {
        usage: 'verify <name> [topics..]',
        describe: 'Check that everything selected has been copied',
        load: () => import('./commands/mirror/verify.ts'),
      },
      {
        usage: 'alter <name>',
        describe: 'Change the source, the rate or the selection',
        load: () => import('./commands/mirror/alter.ts'),
      },
      {
        usage: 'recopy <name> <topics..>',
        describe: 'Delete read-only copies and copy them again',
        load: () => import('./commands/mirror/recopy.ts'),
        isDestructive: true,
      },
      { usage: 'pause <name>', describe: 'Pause a mirror', load: () => import('./commands/mirror/pause.ts') },
      { usage: 'resume <name>', describe: 'Resume a mirror', load: () => import('./commands/mirror/resume.ts') },
      {
        usage: 'promote <name> [topics..]',
        describe: 'Stop mirroring and make the topics writable',
        load: () => import('./commands/mirror/promote.ts'),
        hasGracefulShutdown: true,
      },
      {
        usage: 'delete <name>',
        aliases: ['rm'],
        describe: 'Delete a mirror and keep its topics',
        load: () => import('./commands/mirror/delete.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'queue',
    describe: 'Manage job queues, their jobs and their dead letters',
    commands: [
      {
        usage: 'create <name>',
        describe: "Create a queue's topics and configure its share group",
        load: () => import('./commands/queue/create.ts'),
      },
      {
        usage: 'status [name]',
        aliases: ['list', 'ls'],
        describe: 'Count waiting, in-flight, delayed, repeating and dead jobs',
        load: () => import('./commands/queue/status.ts'),
      },
      {
        usage: 'pause <name>',
        describe: 'Stop delivering jobs to workers',
        load: () => import('./commands/queue/pause.ts'),
      },
      {
        usage: 'resume <name>',
        describe: 'Deliver the jobs of a paused queue again',
        load: () => import('./commands/queue/resume.ts'),
      },
      {
        usage: 'add <name> <data>',
        describe: 'Add a job',
        load: () => import('./commands/queue/add.ts'),
      },
      {
        usage: 'jobs <name>',
        describe: 'List jobs by state or key',
        load: () => import('./commands/queue/jobs.ts'),
      },
      {
        usage: 'job <name> <id>',
        describe: "Show a job's state, attempts, next run and last error",
        load: () => import('./commands/queue/job.ts'),
      },
      {
        usage: 'retry <name> <id>',
        describe: 'Run a job now that is in its backoff, delayed or dead',
        load: () => import('./commands/queue/retry.ts'),
      },
      {
        usage: 'remove <name> <id>',
        describe: 'Remove a job that is not running',
        load: () => import('./commands/queue/remove.ts'),
        isDestructive: true,
      },
      {
        usage: 'purge <name>',
        describe: 'Remove all waiting and delayed jobs',
        load: () => import('./commands/queue/purge.ts'),
        isDestructive: true,
      },
      {
        usage: 'update <name>',
        describe: 'Change the given settings of a queue, and keep the others',
        load: () => import('./commands/queue/update.ts'),
      },
      {
        usage: 'delete <name>',
        describe: 'Delete a queue with its jobs and dead letters',
        load: () => import('./commands/queue/delete.ts'),
        isDestructive: true,
      },
      {
        usage: 'dead-letters <name>',
        describe: 'List the dead letters that have not been redriven',
        load: () => import('./commands/queue/dead-letters.ts'),
      },
      {
        usage: 'redrive <name> [records..]',
        describe: 'Send dead letters back to their topic',
        load: () => import('./commands/queue/redrive.ts'),
        hasGracefulShutdown: true,
      },
    ],
  },
  {
    name: 'schedule',
    describe: 'List, deliver and cancel pending scheduled records',
    commands: [
      {
        usage: 'list [topic]',
        aliases: ['ls'],
        describe: 'List pending records by due time',
        load: () => import('./commands/schedule/list.ts'),
      },
      {
        usage: 'deliver <topic> <records..>',
        describe: 'Deliver pending records now',
        load: () => import('./commands/schedule/deliver.ts'),
      },
      {
        usage: 'drop <topic> <records..>',
        describe: 'Cancel pending records',
        load: () => import('./commands/schedule/drop.ts'),
        isDestructive: true,
      },
    ],
  },
  {
    name: 'log',
    describe: 'Inspect segment files',
    commands: [
      {
        usage: 'dump <files..>',
        describe: 'Print the batches and records of segment files',
        load: () => import('./commands/log/dump.ts'),
      },
    ],
  },
  {
    name: 'scripts',
    describe: "Use Kafka's script names",
    commands: [
      {
        usage: 'install <directory>',
        describe: 'Write kafka-topics.sh and the other scripts into a directory',
        load: () => import('./commands/scripts/install.ts'),
      },
      {
        usage: 'run <script> [arguments..]',
        describe: "Run one script, with Kafka's options",
        load: () => import('./commands/scripts/run.ts'),
      },
    ],
  },
];

export const singles: readonly CommandEntry[] = [
  {
    usage: 'produce [topic]',
    describe: 'Write records from standard input, a file or the command line',
    load: () => import('./commands/produce.ts'),
    hasGracefulShutdown: true,
  },
  {
    usage: 'consume [topics..]',
    describe: 'Print records',
    load: () => import('./commands/consume.ts'),
    hasGracefulShutdown: true,
  },
  {
    usage: 'restore',
    describe: 'Restore a node of a new cluster, or one topic, from a backup',
    load: () => import('./commands/restore.ts'),
  },
  {
    usage: 'export',
    describe: 'Print the topics, queues, ACLs, quotas and schemas as YAML',
    load: () => import('./commands/export.ts'),
  },
  {
    usage: 'apply',
    describe: 'Create and change topics, queues, ACLs, quotas and schemas to match YAML files',
    load: () => import('./commands/apply.ts'),
    hasGracefulShutdown: true,
  },
  { usage: 'login', describe: 'Log in with single sign-on', load: () => import('./commands/login.ts') },
  { usage: 'logout', describe: 'Delete and revoke the tokens of a login', load: () => import('./commands/logout.ts') },
  { usage: 'whoami', describe: 'Show your principal and groups', load: () => import('./commands/whoami.ts') },
  { usage: 'doctor', describe: 'Diagnose why a client cannot reach the cluster', load: () => import('./commands/doctor.ts') },
  { usage: 'audit', describe: 'Show who changed what, and who was denied', load: () => import('./commands/audit.ts') },
  {
    usage: 'completion [shell]',
    describe: 'Print the completion script for bash, zsh or fish',
    load: () => import('./commands/completion.ts'),
  },
  { usage: 'version', describe: 'Print the version', load: () => import('./commands/version.ts') },
];

/** Returns the command's name and aliases. */
export function namesOf(entry: CommandEntry): string[] {
  return [entry.usage.split(' ')[0] as string, ...(entry.aliases ?? [])];
}
