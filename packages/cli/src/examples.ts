/**
 * The examples in each command's help: the arguments after the program name, and a description.
 */
export type Example = readonly [words: string, does: string];

/** Formats a command's examples for the end of its help text. */
export function examplesText(path: string): string {
  const given = examples.get(path) ?? [];
  const lines = given.flatMap(([words, does]) =>
    does === '' ? [`  jackdaw ${words}`] : [`  ${captionOf(does)}`, `    jackdaw ${words}`],
  );
  return lines.length === 0 ? '' : ['Examples:', ...lines].join('\n');
}

/** Formats the line that introduces an example. It is not a `#` comment, which an interactive zsh would run as a command. */
export function captionOf(does: string): string {
  return `${does.charAt(0).toUpperCase()}${does.slice(1)}:`;
}

/** The examples, keyed by command path, such as `topic create`. */
export const examples: ReadonlyMap<string, readonly Example[]> = new Map<string, readonly Example[]>([
  [
    'server start',
    [
      ['server start -c server.properties', 'start a broker from a configuration file'],
      ['server start -c server.properties --brokers auto', 'run one broker for every two cores'],
      ['server start --join host-1:9192,host-2:9192', 'add a broker to a running cluster'],
    ],
  ],
  ['server format', [['server format -c server.properties', 'format the data directories']]],
  ['server recover-quorum', [['server recover-quorum -c server.properties --dry-run', 'show what may be lost']]],
  ['server rejoin', [['server rejoin -c server.properties', 'set the old metadata aside, and keep the partitions']]],
  [
    'server reset-password',
    [
      ['server reset-password admin -c server.properties', 'prompts for the new password'],
      ['server reset-password admin --data-dir ./data --mechanism SCRAM-SHA-512', 'also recreates a deleted user'],
    ],
  ],
  [
    'topic trim',
    [
      ['topic trim orders --before -7d', 'delete the records that are older than a week'],
      ['topic trim orders --all', 'empty the topic'],
    ],
  ],
  ['topic produce', [['topic produce orders --value hello', '']]],
  ['topic consume', [['topic consume orders --from-beginning', '']]],
  [
    'partition elect',
    [
      ['partition elect orders', ''],
      ['partition elect orders:0 --unclean', 'bring an offline partition back, and accept the loss of records'],
    ],
  ],
  [
    'broker config',
    [
      ['broker config get 1', ''],
      ['broker config set default log.retention.ms=3d', 'for all brokers'],
    ],
  ],
  ['server random-uuid', [['server random-uuid', '']]],
  ['backup status', [['backup status --exit-code', 'fail unless the backup is current']]],
  ['backup list', [['backup list --from s3://my-bucket/kafka --at 14:05Z', 'the last points before 14:05 UTC']]],
  ['backup verify', [['backup verify --from s3://my-bucket/kafka --key-file backup.key', 'check the newest point']]],
  ['backup start-over', [['backup start-over', '']]],
  ['cluster claim-store', [['cluster claim-store', '']]],
  ['backup rehearse', [['backup rehearse -c server.properties --temp-dir /mnt/spare', 'try a restore of the newest point']]],
  [
    'restore',
    [
      ['restore --from s3://my-bucket/kafka --at 14:05Z -c server.properties', 'run this on every node of the new cluster'],
      ['restore -c server.properties --at -1h --topic orders --as orders-old', 'bring back one topic'],
    ],
  ],
  [
    'mirror create',
    [
      ['mirror create old --source client.properties --dry-run', 'preview what would be copied and skipped'],
      ["mirror create old --source kafka-1:9092 --topic 'orders*'", 'copy only topics whose names start with orders'],
    ],
  ],
  ['mirror status', [['mirror status old --watch', 'show the lag and the estimated time to catch up']]],
  [
    'mirror verify',
    [
      ['mirror verify old', 'compare topics, offsets, configs, groups, ACLs and quotas'],
      ['mirror verify old orders --deep', 'also compare the records of one topic'],
    ],
  ],
  [
    'mirror alter',
    [
      ['mirror alter old --source client.properties', 'change the address or the password'],
      ["mirror alter old --rate 20MB --exclude 'test-*'", ''],
    ],
  ],
  ['mirror recopy', [['mirror recopy old orders', '']]],
  ['mirror pause', [['mirror pause old', '']]],
  ['mirror resume', [['mirror resume old', '']]],
  [
    'mirror promote',
    [
      ['mirror promote old', 'run this after all producers and consumers have stopped'],
      ['mirror promote old --accept group-active', 'go ahead although a consumer is still running at the source'],
      ['mirror promote old orders --now', 'promote without waiting for an unavailable source'],
    ],
  ],
  ['mirror delete', [['mirror delete old', '']]],
  [
    'queue create',
    [
      ['queue create images', ''],
      ['queue create reports --attempts 3 --backoff 10s --retention 30d', 'try a job three times, and keep jobs for 30 days'],
    ],
  ],
  ['queue status', [['queue status images -o json', '']]],
  ['queue pause', [['queue pause images', '']]],
  ['queue resume', [['queue resume images', '']]],
  ['queue add', [[`queue add images '{"url":"cat.png"}' --delay 10m`, 'add a job that runs in ten minutes']]],
  ['queue jobs', [['queue jobs images --state backoff', 'list the jobs that wait for a retry, with their errors']]],
  ['queue job', [['queue job images 4711', '']]],
  ['queue retry', [['queue retry images 4711', '']]],
  ['queue remove', [['queue remove images 4711', '']]],
  ['queue purge', [['queue purge images', '']]],
  ['queue update', [['queue update images --attempts 8 --rate-limit 100/1m', '']]],
  ['queue delete', [['queue delete images', '']]],
  ['queue dead-letters', [['queue dead-letters images', '']]],
  [
    'queue redrive',
    [
      ['queue redrive images --dry-run', 'show what would be sent, and which groups would see it'],
      ['queue redrive images 0:15 0:17', 'send two dead letters back'],
      ['queue redrive dlq.payments', 'send back all dead letters of a retry or schedule topic'],
    ],
  ],
  [
    'schedule list',
    [
      ['schedule list', 'list pending records in all topics'],
      ['schedule list payments.retry --limit 1000', ''],
    ],
  ],
  ['schedule deliver', [['schedule deliver payments.retry 0:15 0:17', 'partition 0, offsets 15 and 17']]],
  ['schedule drop', [['schedule drop payments.retry 0:15', '']]],
  ['server check-config', [['server check-config -c server.properties', 'report all configuration errors']]],
  ['server print-config', [['server print-config --overrides', 'show the values set by the environment']]],
  [
    'dev up',
    [
      ['dev up -n 1', 'run one broker on port 9092 until Ctrl-C'],
      ['dev up --data-dir ./data --detach', 'run three brokers in the background, with their data in ./data'],
      ['dev up --secure', 'enable TLS and authentication'],
    ],
  ],
  [
    'dev down',
    [
      ['dev down', 'stop the brokers and keep their data'],
      ['dev down --clean --data-dir ./data', 'remove the cluster in ./data'],
    ],
  ],
  ['dev status', [['dev status -o json', 'print ports and pids for scripts']]],
  ['dev kill', [['dev kill 2', 'crash a broker to trigger a failover']]],
  [
    'dev start',
    [
      ['dev start 2', 'restart broker 2'],
      ['dev start', 'start all stopped brokers'],
    ],
  ],
  ['dev add', [['dev add 2', 'add two brokers and rebalance']]],
  ['dev remove', [['dev remove 2', 'drain and remove broker 2']]],
  ['dev pause', [['dev pause 2', 'simulate a hung broker']]],
  ['dev resume', [['dev resume 2', 'resume a paused broker']]],
  ['dev slow-disk', [['dev slow-disk 2 --delay 300ms', 'watch the cluster sideline a broker with a slow disk']]],
  ['dev hang-disk', [['dev hang-disk 2', 'simulate a disk that has stopped responding']]],
  ['dev restore-disk', [['dev restore-disk 2', 'make the disk fast again']]],
  [
    'security init',
    [
      [
        'security init --host kafka1.example --host kafka2.example --host kafka3.example',
        'create the files for three brokers and their clients',
      ],
    ],
  ],
  [
    'security issue',
    [
      ['security issue alice', 'issue a client certificate'],
      ['security issue kafka4 --host kafka4.example', 'issue a certificate for a new broker'],
    ],
  ],
  [
    'topic create',
    [
      ['topic create orders -p 6 -r 3', 'six partitions with three replicas each'],
      ['topic create audit -c cleanup.policy=compact --if-not-exists', 'set a config, and succeed if the topic exists'],
    ],
  ],
  [
    'topic list',
    [
      ['topic list --regex "app-.*" -o name', 'print only the names, for scripts'],
      ['topic list --under-replicated-partitions', 'list topics with under-replicated partitions'],
      ['topic list --unused-for 7d', 'list the topics that nobody has written to or read for a week'],
    ],
  ],
  ['topic usage', [['topic usage orders', 'see who writes to and reads a topic']]],
  [
    'topic describe',
    [
      ['topic describe orders --watch', 'watch the leaders and replicas'],
      ['topic describe --under-replicated-partitions', 'show under-replicated partitions in all topics'],
    ],
  ],
  ['topic alter', [['topic alter orders -p 12 -c retention.ms=3600000', 'add partitions and shorten the retention']]],
  [
    'topic delete',
    [
      ['topic delete orders', 'ask first if the topic has records'],
      ['topic delete orders audit --if-exists --yes', 'delete without prompting'],
    ],
  ],
  [
    'topic config',
    [
      ['topic config get orders', 'show the config overrides'],
      ['topic config set orders retention.ms=3600000', 'set a config; use unset to remove it'],
    ],
  ],
  [
    'partition move',
    [
      ['partition move orders:0 --to 4,5,6', 'one partition'],
      ['partition move orders --to 4,5,6 --throttle 50MB --watch', 'a whole topic, throttled to 50 MB/s per broker'],
      ['partition move --from 2 --to 4', 'all replicas on broker 2'],
    ],
  ],
  ['partition reassign', [['partition reassign -f plan.json --save back.json', 'run a plan and save a rollback plan']]],
  [
    'partition list',
    [
      ['partition list --watch', 'watch the progress'],
      ['partition list --cancel', 'cancel all reassignments'],
    ],
  ],
  [
    'group list',
    [
      ['group list --state Empty', 'groups without members'],
      ['group list --type share', 'queues'],
    ],
  ],
  ['group describe', [['group describe billing --lag-only', 'show only the partitions with lag']]],
  ['group peek', [['group peek billing', 'show the next record of each partition with lag']]],
  [
    'group skip',
    [
      ['group skip billing --topic orders:0', 'show the record that would be skipped'],
      ['group skip billing --topic orders:0 --offset 17 --copy-to parked --execute', 'copy it, and then skip it'],
    ],
  ],
  [
    'group reset-offsets',
    [
      ['group reset-offsets billing --topic orders --to-earliest', 'show the plan'],
      ['group reset-offsets billing --topic orders:0,1 --shift-by -100 --execute', 'rewind two partitions by 100 records'],
      ['group reset-offsets billing --topic orders --by-duration 1h --live --execute', 'replay an hour while the group runs'],
    ],
  ],
  ['group delete', [['group delete billing', 'delete the group and its offsets']]],
  [
    'transaction list',
    [['transaction list --state Ongoing --older-than 5m', 'transactions that have been open for over 5 minutes']],
  ],
  ['transaction describe', [['transaction describe orders-1', 'show its producer and partitions']]],
  ['transaction find-hanging', [['transaction find-hanging orders', 'find hanging transactions in a topic']]],
  [
    'transaction abort',
    [
      ['transaction abort orders-1', 'abort the transaction and fence its producer'],
      ['transaction abort --topic orders --partition 0 --start-offset 42', 'abort a hanging transaction'],
    ],
  ],
  ['broker list', [['broker list -o wide', 'include racks']]],
  ['broker describe', [['broker describe 1', 'leaders, disks, configs']]],
  ['broker disks', [['broker disks', 'show the disks of all brokers']]],
  [
    'broker drain',
    [
      ['broker drain 3 --watch', 'drain the broker and wait until it is empty'],
      ['broker drain 3 --cancel', 'cancel the drain'],
    ],
  ],
  ['broker remove', [['broker remove 3', 'unregister a broker that is drained and stopped']]],
  ['broker sideline', [['broker sideline 2', 'keep a suspect broker from holding up writes']]],
  ['broker readmit', [['broker readmit 2', 'return a sidelined broker to service']]],
  ['cluster info', [['cluster info -b broker:9092', 'show a summary of the cluster']]],
  [
    'cluster features',
    [
      ['cluster features', 'show the current and supported levels'],
      ['cluster features upgrade', 'the last step of a rolling upgrade'],
    ],
  ],
  [
    'cluster balance',
    [
      ['cluster balance --watch', "watch the brokers' load and the reassignments"],
      ['cluster balance --pause', 'pause balancing until --resume'],
    ],
  ],
  ['cluster health', [['cluster health --exit-code', 'exit with 1 unless the cluster is healthy']]],
  ['cluster ping', [['cluster ping -b kafka-2:9092', 'check that this broker accepts the login']]],
  [
    'cluster restart-safe',
    [
      ['cluster restart-safe 2 --wait 5m', 'wait until broker 2 can be stopped; exit code 1 if it cannot'],
      ['cluster restart-safe --machine kafka-2', 'check all brokers of a machine together'],
    ],
  ],
  ['quorum status', [['quorum status', "show the leader and each voter's lag"]]],
  [
    'acl list',
    [
      ['acl list', 'list all ACLs'],
      ['acl list alice --topic orders', 'ACLs that apply to this user and topic'],
    ],
  ],
  [
    'acl allow',
    [
      ['acl allow alice produce --topic orders', 'write, describe and create'],
      ['acl allow billing consume --topic "orders-*" --group billing', 'all topics with this prefix'],
    ],
  ],
  ['acl deny', [['acl deny "*" all --topic audit --host 192.0.2.0/24', 'deny all users in this IP range']]],
  ['acl remove', [['acl remove alice --topic orders', "remove this user's ACLs on exactly this topic"]]],
  ['acl test', [['acl test alice write --topic orders --host 10.0.0.7', 'exit with 1 if denied']]],
  ['user list', [['user list -o wide', 'include iteration counts']]],
  [
    'user create',
    [
      ['user create alice', 'prompts for the password'],
      ['user create alice --password-file alice.txt', 'read the password from a file'],
    ],
  ],
  ['user password', [['user password alice', 'prompts for the new password']]],
  [
    'user import',
    [
      ['user import __cluster_metadata-0 --dry-run', "list the users in a copy of Kafka's metadata directory"],
      ['user import __cluster_metadata-0 --only alice --replace', "overwrite alice's existing password"],
    ],
  ],
  ['user delete', [['user delete alice', '']]],
  ['quota list', [['quota list --user alice', "include the user's per-client quotas"]]],
  [
    'quota set',
    [
      ['quota set produce=10MB consume=20MB --user alice', 'in bytes per second'],
      ['quota set request=50% --client-defaults', 'limit each client to 50% of the main thread by default'],
    ],
  ],
  ['quota remove', [['quota remove produce --user alice', 'omit the quota name to remove all of them']]],
  ['quorum add', [['quorum add 4', 'make node 4 a voter once it has caught up']]],
  ['quorum remove', [['quorum remove 1', 'remove node 1 from the quorum']]],
  ['schema list', [['schema list orders-', 'subjects that start with orders-']]],
  ['schema versions', [['schema versions orders-value', 'list the versions and their schema ids']]],
  [
    'schema get',
    [
      ['schema get orders-value', 'the latest version'],
      ['schema get --id 7 -o json', 'look up a schema by id'],
    ],
  ],
  ['schema register', [['schema register orders-value order.avsc', 'register the value schema for the topic orders']]],
  ['schema check', [['schema check orders-value order.avsc', 'exit with 1 if the schema is incompatible']]],
  [
    'schema delete',
    [
      ['schema delete orders-value 2', 'soft-delete one version; consumers can still look it up by id'],
      ['schema delete orders-value --permanent', 'permanently delete a soft-deleted subject'],
    ],
  ],
  [
    'schema compat',
    [
      ['schema compat orders-value full', 'require backward and forward compatibility'],
      ['schema compat', 'show the global compatibility level'],
    ],
  ],
  ['log dump', [['log dump 00000000000000000000.log --print-data-log', "print a segment's batches and records"]]],
  ['scripts install', [['scripts install ./kafka', 'write ./kafka/bin/kafka-topics.sh and the other scripts']]],
  ['scripts run', [['scripts run kafka-topics', "run one script without installing it; Kafka's options follow its name"]]],
  [
    'produce',
    [
      ['produce orders', 'send each typed line as a record'],
      ['produce orders -K : --file data.txt -z zstd', 'send key:value lines from a file, with compression'],
      ['produce orders --key-field id --partitioner librdkafka', 'key JSON lines by a field, and partition them as kcat does'],
      ['produce orders -k id-7 --tombstone', 'delete a key from a compacted topic'],
    ],
  ],
  [
    'consume',
    [
      ['consume orders', 'print new records'],
      ['consume orders --from-beginning --exit -f "%k=%v"', 'print all existing records and exit'],
      ['consume orders --key id-7 --latest', "print a key's current value"],
      ['consume orders --since 2026-01-31 --until 2026-02-01', 'print the records of one day'],
      ['consume orders --offset -10 -p 0', 'start ten records before the end of partition 0'],
      ['consume orders --offset start --exit --match "json.amount > 100" -f csv', 'export the matching records'],
      ['consume orders -g billing -n 5', "read the group's next five records"],
      ['consume images -g resizers --share', 'consume as a member of a share group'],
    ],
  ],
  [
    'login',
    [
      ['login --profile prod', 'log in with a browser'],
      ['login --profile prod --device', 'log in from an SSH session'],
    ],
  ],
  ['logout', [['logout --profile prod', '']]],
  ['whoami', [['whoami --profile prod', '']]],
  ['doctor', [['doctor -b broker:9092', 'diagnose connection problems']]],
  [
    'audit',
    [
      ['audit --resource topic:orders', 'the history of a topic'],
      ['audit --user alice --since 7d -o json', 'what one user did in the last week'],
    ],
  ],
  ['completion', [['completion bash', 'add eval "$(… completion bash)" to ~/.bashrc']]],
  ['version', [['version', '']]],
]);
