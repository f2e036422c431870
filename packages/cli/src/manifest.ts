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
        endsInOrder: true,
      },
      {
        usage: 'format',
        describe: 'Prepare a data directory (start does it by itself)',
        load: () => import('./commands/server/format.ts'),
      },
      {
        usage: 'random-uuid',
        describe: 'Print an id for server format -t, as kafka-storage does',
        load: () => import('./commands/server/random-uuid.ts'),
      },
      {
        usage: 'check-config',
        describe: 'Check a configuration and say what is wrong with it',
        load: () => import('./commands/server/check-config.ts'),
      },
      {
        usage: 'print-config',
        describe: 'Print every key: effective value and where it comes from',
        load: () => import('./commands/server/print-config.ts'),
      },
    ],
  },
  {
    name: 'dev',
    describe: 'A cluster on this machine, for trying and for breaking',
    commands: [
      { usage: 'up', describe: 'Start the brokers', load: () => import('./commands/dev/up.ts'), endsInOrder: true },
      { usage: 'down', describe: 'Stop them all', load: () => import('./commands/dev/down.ts') },
      {
        usage: 'status',
        describe: 'List the brokers with pids, ports and states',
        load: () => import('./commands/dev/status.ts'),
      },
      { usage: 'kill <id>', describe: 'Kill a broker (SIGKILL), as a crash would', load: () => import('./commands/dev/kill.ts') },
      {
        usage: 'start [id]',
        describe: 'Start a broker again on its data, or all that are stopped',
        load: () => import('./commands/dev/start.ts'),
        endsInOrder: true,
      },
      {
        usage: 'add [count]',
        describe: 'Start more brokers for the cluster that runs',
        load: () => import('./commands/dev/add.ts'),
        endsInOrder: true,
      },
      {
        usage: 'remove <id>',
        aliases: ['rm'],
        describe: 'Drain a broker, stop it, and take it out of the cluster',
        load: () => import('./commands/dev/remove.ts'),
        endsInOrder: true,
      },
      { usage: 'pause <id>', describe: 'Freeze a broker (SIGSTOP)', load: () => import('./commands/dev/pause.ts') },
      { usage: 'resume <id>', describe: 'Let a frozen broker go on (SIGCONT)', load: () => import('./commands/dev/resume.ts') },
    ],
  },
  {
    name: 'security',
    describe: 'Certificates and a first user, for a cluster that strangers can reach',
    commands: [
      {
        usage: 'init',
        describe: 'Make an authority, certificates, a user, and the configurations with them',
        load: () => import('./commands/security/init.ts'),
      },
      {
        usage: 'issue <name>',
        describe: 'Make one more certificate, for a broker or a client',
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
        endsInOrder: true,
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
      },
      {
        usage: 'config <action> <topic> [entries..]',
        describe: 'Read and write configs: get, set, unset',
        load: () => import('./commands/topic/config.ts'),
      },
    ],
  },
  {
    name: 'partition',
    describe: 'Move partitions between brokers',
    commands: [
      {
        usage: 'move [partitions..]',
        describe: 'Give partitions other brokers',
        load: () => import('./commands/partition/move.ts'),
        endsInOrder: true,
      },
      {
        usage: 'reassign',
        describe: 'Carry out a plan in the JSON of kafka-reassign-partitions',
        load: () => import('./commands/partition/reassign.ts'),
        endsInOrder: true,
      },
      {
        usage: 'list [partitions..]',
        aliases: ['ls'],
        describe: 'Show the partitions that are moving, and how far they are',
        load: () => import('./commands/partition/list.ts'),
        endsInOrder: true,
      },
    ],
  },
  {
    name: 'group',
    describe: 'Show, reset and delete consumer groups',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List groups', load: () => import('./commands/group/list.ts') },
      {
        usage: 'describe [groups..]',
        describe: 'Show offsets, lag, members or state',
        load: () => import('./commands/group/describe.ts'),
      },
      {
        usage: 'reset-offsets [group]',
        describe: 'Move a group (shows the plan; --execute does it)',
        load: () => import('./commands/group/reset-offsets.ts'),
      },
      {
        usage: 'delete [groups..]',
        describe: 'Delete groups and their offsets',
        load: () => import('./commands/group/delete.ts'),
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
    describe: 'Show transactions and end those that hang',
    commands: [
      {
        usage: 'list',
        aliases: ['ls'],
        describe: 'List transactional ids with their states',
        load: () => import('./commands/transaction/list.ts'),
      },
      {
        usage: 'describe <ids..>',
        describe: 'Show producer, age and partitions of a transaction',
        load: () => import('./commands/transaction/describe.ts'),
      },
      {
        usage: 'find-hanging [topics..]',
        describe: 'Find open transactions that no coordinator will end',
        load: () => import('./commands/transaction/find-hanging.ts'),
      },
      {
        usage: 'abort [id]',
        describe: 'End the open transaction of an id, or one that hangs in a partition',
        load: () => import('./commands/transaction/abort.ts'),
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
        usage: 'disks [id]',
        describe: 'Log directories with size, free space, partitions and state',
        load: () => import('./commands/broker/disks.ts'),
      },
      {
        usage: 'drain <ids..>',
        describe: 'Have a broker hand over everything it has',
        load: () => import('./commands/broker/drain.ts'),
        endsInOrder: true,
      },
      {
        usage: 'remove <id>',
        aliases: ['rm'],
        describe: 'Take an empty, stopped broker out of the cluster',
        load: () => import('./commands/broker/remove.ts'),
      },
    ],
  },
  {
    name: 'cluster',
    describe: 'The cluster as a whole',
    commands: [
      { usage: 'info', describe: 'Cluster id, controller, brokers, counts', load: () => import('./commands/cluster/info.ts') },
      {
        usage: 'health',
        describe: 'What is wrong, if anything',
        load: () => import('./commands/cluster/health.ts'),
        endsInOrder: true,
      },
      {
        usage: 'restart-safe [id]',
        describe: 'Whether a broker can be stopped now without an interruption',
        load: () => import('./commands/cluster/restart-safe.ts'),
      },
      {
        usage: 'balance',
        describe: 'How even the cluster is, and what moves; pause and resume that',
        load: () => import('./commands/cluster/balance.ts'),
        endsInOrder: true,
      },
      {
        usage: 'features [action]',
        describe: 'Show feature levels; upgrade raises them after a rolling upgrade',
        load: () => import('./commands/cluster/features.ts'),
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
      { usage: 'add <id>', describe: 'Make a node a voter', load: () => import('./commands/quorum/add.ts') },
      { usage: 'remove <id>', describe: 'Take a voter out of the quorum', load: () => import('./commands/quorum/remove.ts') },
    ],
  },
  {
    name: 'acl',
    describe: 'Who may do what',
    commands: [
      {
        usage: 'list [user]',
        aliases: ['ls'],
        describe: 'List access control entries',
        load: () => import('./commands/acl/list.ts'),
      },
      {
        usage: 'allow <user> [operations..]',
        describe: 'Let a user do something',
        load: () => import('./commands/acl/allow.ts'),
      },
      {
        usage: 'deny <user> [operations..]',
        describe: 'Forbid something, whatever else is allowed',
        load: () => import('./commands/acl/deny.ts'),
      },
      {
        usage: 'remove [user] [operations..]',
        aliases: ['rm'],
        describe: 'Remove entries',
        load: () => import('./commands/acl/remove.ts'),
      },
      {
        usage: 'test <user> [operations..]',
        describe: 'May this user do that, and which entry says so',
        load: () => import('./commands/acl/test.ts'),
      },
    ],
  },
  {
    name: 'user',
    describe: 'Users who log in with a password',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List users', load: () => import('./commands/user/list.ts') },
      { usage: 'create <name>', describe: 'Create a user', load: () => import('./commands/user/create.ts') },
      { usage: 'password <name>', describe: 'Give a user another password', load: () => import('./commands/user/password.ts') },
      {
        usage: 'import <files..>',
        describe: 'Take over the users of a Kafka, with their passwords',
        load: () => import('./commands/user/import.ts'),
      },
      { usage: 'delete <names..>', aliases: ['rm'], describe: 'Delete users', load: () => import('./commands/user/delete.ts') },
    ],
  },
  {
    name: 'quota',
    describe: 'How much clients may take',
    commands: [
      { usage: 'list', aliases: ['ls'], describe: 'List quotas', load: () => import('./commands/quota/list.ts') },
      { usage: 'set [limits..]', describe: 'Set quotas', load: () => import('./commands/quota/set.ts') },
      {
        usage: 'remove [limits..]',
        aliases: ['rm'],
        describe: 'Remove quotas',
        load: () => import('./commands/quota/remove.ts'),
      },
    ],
  },
  {
    name: 'schema',
    describe: 'Show, register, check and delete schemas of records',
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
        describe: 'Check whether a schema is compatible with those registered',
        load: () => import('./commands/schema/check.ts'),
      },
      {
        usage: 'delete <subject> [version]',
        aliases: ['rm'],
        describe: 'Delete a subject or a version of it',
        load: () => import('./commands/schema/delete.ts'),
      },
      {
        usage: 'compat [subject] [level]',
        describe: 'Show or set the level of compatibility',
        load: () => import('./commands/schema/compat.ts'),
      },
    ],
  },
  {
    name: 'mirror',
    describe: 'Copy topics from another Kafka, at the same offsets',
    commands: [
      {
        usage: 'create <name>',
        describe: 'Copy topics, groups and settings from a running Kafka',
        load: () => import('./commands/mirror/create.ts'),
      },
      { usage: 'status [name]', describe: 'Show the progress of the copies', load: () => import('./commands/mirror/status.ts') },
      { usage: 'pause <name>', describe: 'Interrupt the copy', load: () => import('./commands/mirror/pause.ts') },
      { usage: 'resume <name>', describe: 'Continue the copy', load: () => import('./commands/mirror/resume.ts') },
      {
        usage: 'promote <name> [topics..]',
        describe: 'End the copy, and open topics to clients',
        load: () => import('./commands/mirror/promote.ts'),
        endsInOrder: true,
      },
      {
        usage: 'delete <name>',
        aliases: ['rm'],
        describe: 'Delete a mirror; copied topics stay',
        load: () => import('./commands/mirror/delete.ts'),
      },
    ],
  },
  {
    name: 'schedule',
    describe: 'Show, deliver and drop records that wait until they are due',
    commands: [
      {
        usage: 'list [topic]',
        aliases: ['ls'],
        describe: 'List records that wait, the soonest first',
        load: () => import('./commands/schedule/list.ts'),
      },
      {
        usage: 'deliver <topic> <records..>',
        describe: 'Deliver records now',
        load: () => import('./commands/schedule/deliver.ts'),
      },
      {
        usage: 'drop <topic> <records..>',
        describe: 'Drop records that are not to be delivered',
        load: () => import('./commands/schedule/drop.ts'),
      },
    ],
  },
  {
    name: 'log',
    describe: 'Segment files',
    commands: [
      {
        usage: 'dump <files..>',
        describe: 'Print the batches and records of segment files',
        load: () => import('./commands/log/dump.ts'),
      },
    ],
  },
];

export const singles: readonly CommandEntry[] = [
  {
    usage: 'produce [topic]',
    describe: 'Write records from standard input, a file or the command line',
    load: () => import('./commands/produce.ts'),
    endsInOrder: true,
  },
  {
    usage: 'consume [topics..]',
    describe: 'Print records',
    load: () => import('./commands/consume.ts'),
    endsInOrder: true,
  },
  { usage: 'doctor', describe: 'Find out why a client cannot reach the cluster', load: () => import('./commands/doctor.ts') },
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
