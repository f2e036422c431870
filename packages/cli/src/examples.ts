/**
 * The examples in each command's help: the arguments after the program name, and a description.
 */
export type Example = readonly [words: string, does: string];

/** Formats a command's examples for the end of its help text. */
export function examplesText(path: string): string {
  const given = examples.get(path) ?? [];
  const lines = given.flatMap(([words, does]) => [...(does === '' ? [] : [`  # ${does}`]), `  jackdaw ${words}`]);
  return lines.length === 0 ? '' : ['Examples:', ...lines].join('\n');
}

/** The examples, keyed by command path, such as `topic create`. */
export const examples: ReadonlyMap<string, readonly Example[]> = new Map<string, readonly Example[]>([
  [
    'server start',
    [
      ['server start -c server.properties', 'a broker as the file says'],
      ['server start --join host-1:9192,host-2:9192', 'one more broker for a cluster that runs'],
    ],
  ],
  ['server format', [['server format -c server.properties', 'prepare its data directories']]],
  ['server random-uuid', [['server random-uuid', '']]],
  [
    'mirror create',
    [
      ['mirror create old --source client.properties --dry-run', 'what would be copied, and what would not'],
      ["mirror create old --source kafka-1:9092 --topic 'orders*'", 'only topics whose names begin with orders'],
    ],
  ],
  ['mirror status', [['mirror status old --watch', 'how many records are missing, and how long they will take']]],
  ['mirror pause', [['mirror pause old', '']]],
  ['mirror resume', [['mirror resume old', '']]],
  [
    'mirror promote',
    [
      ['mirror promote old', 'after the last producer has stopped'],
      ['mirror promote old orders --now', 'the source is gone: gives up what is missing'],
    ],
  ],
  ['mirror delete', [['mirror delete old', '']]],
  [
    'schedule list',
    [
      ['schedule list', 'in all topics'],
      ['schedule list payments.retry --limit 1000', ''],
    ],
  ],
  ['schedule deliver', [['schedule deliver payments.retry 0:15 0:17', 'partition 0, offsets 15 and 17']]],
  ['schedule drop', [['schedule drop payments.retry 0:15', '']]],
  ['server check-config', [['server check-config -c server.properties', 'all mistakes at once']]],
  ['server print-config', [['server print-config --overrides', 'what the environment sets']]],
  [
    'dev up',
    [
      ['dev up -n 1', 'one broker on port 9092; Ctrl-C stops it'],
      ['dev up --data-dir ./data --detach', 'three in the background, with their data in ./data'],
      ['dev up --secure', 'with TLS, and a login for clients'],
    ],
  ],
  [
    'dev down',
    [
      ['dev down', 'stop them; the data stays'],
      ['dev down --clean --data-dir ./data', 'remove the cluster in ./data'],
    ],
  ],
  ['dev status', [['dev status -o json', 'ports and pids for a script']]],
  ['dev kill', [['dev kill 2', 'watch the leaders move']]],
  [
    'dev start',
    [
      ['dev start 2', 'and come back'],
      ['dev start', 'all that are stopped'],
    ],
  ],
  ['dev add', [['dev add 2', 'two more, with their share of the partitions']]],
  ['dev remove', [['dev remove 2', 'once the others have what it had']]],
  ['dev pause', [['dev pause 2', 'a broker that hangs']]],
  ['dev resume', [['dev resume 2', 'and goes on']]],
  [
    'security init',
    [
      [
        'security init --host kafka1.example --host kafka2.example --host kafka3.example',
        'files for three brokers and their clients',
      ],
    ],
  ],
  [
    'security issue',
    [
      ['security issue alice', 'a certificate that a client shows'],
      ['security issue kafka4 --host kafka4.example', 'one for another broker'],
    ],
  ],
  [
    'topic create',
    [
      ['topic create orders -p 6 -r 3', 'six partitions with three replicas each'],
      ['topic create audit -c cleanup.policy=compact --if-not-exists', 'with a config; no error when it exists'],
    ],
  ],
  [
    'topic list',
    [
      ['topic list --regex "app-.*" -o name', 'names for a script'],
      ['topic list --under-replicated-partitions', 'what is not in sync'],
    ],
  ],
  [
    'topic describe',
    [
      ['topic describe orders --watch', 'leaders and replicas, live'],
      ['topic describe --under-replicated-partitions', 'of all topics, what is not in sync'],
    ],
  ],
  ['topic alter', [['topic alter orders -p 12 -c retention.ms=3600000', 'more partitions, shorter retention']]],
  ['topic delete', [['topic delete orders audit --if-exists --yes', 'in a script']]],
  [
    'topic config',
    [
      ['topic config get orders', 'what is set'],
      ['topic config set orders retention.ms=3600000', 'and: unset orders retention.ms'],
    ],
  ],
  [
    'partition move',
    [
      ['partition move orders:0 --to 4,5,6', 'one partition'],
      ['partition move orders --to 4,5,6 --throttle 50MB --watch', 'all of a topic, at 50 MB a second for each broker'],
      ['partition move --from 2 --to 4', 'whatever is on broker 2'],
    ],
  ],
  ['partition reassign', [['partition reassign -f plan.json --save back.json', 'a plan, and one for the way back']]],
  [
    'partition list',
    [
      ['partition list --watch', 'progress, live'],
      ['partition list --cancel', 'call off all of them'],
    ],
  ],
  [
    'group list',
    [
      ['group list --state Empty', 'groups without members'],
      ['group list --type share', 'queues'],
    ],
  ],
  ['group describe', [['group describe billing --lag-only', 'where it is behind']]],
  [
    'group reset-offsets',
    [
      ['group reset-offsets billing --topic orders --to-earliest', 'show the plan'],
      ['group reset-offsets billing --topic orders:0,1 --shift-by -100 --execute', 'go back 100 records in two partitions'],
    ],
  ],
  ['group delete', [['group delete billing', 'with its offsets']]],
  ['transaction list', [['transaction list --state Ongoing --older-than 5m', 'open for a while']]],
  ['transaction describe', [['transaction describe orders-1', 'who has it open, and where']]],
  ['transaction find-hanging', [['transaction find-hanging orders', 'what no coordinator will end']]],
  [
    'transaction abort',
    [
      ['transaction abort orders-1', 'fence its producer'],
      ['transaction abort --topic orders --partition 0 --start-offset 42', 'one that hangs'],
    ],
  ],
  ['broker list', [['broker list -o wide', 'with racks']]],
  ['broker describe', [['broker describe 1', 'leaders, disks, configs']]],
  ['broker disks', [['broker disks', 'of all brokers']]],
  [
    'broker drain',
    [
      ['broker drain 3 --watch', 'until it has nothing left'],
      ['broker drain 3 --cancel', 'it stays after all'],
    ],
  ],
  ['broker remove', [['broker remove 3', 'once it is drained and stopped']]],
  ['cluster info', [['cluster info -b broker:9092', 'who and how many']]],
  [
    'cluster features',
    [
      ['cluster features', 'levels, and what the brokers can run'],
      ['cluster features upgrade', 'the last step of a rolling upgrade'],
    ],
  ],
  [
    'cluster balance',
    [
      ['cluster balance --watch', 'what each broker has, and what moves'],
      ['cluster balance --pause', 'until --resume; whoever the controller is'],
    ],
  ],
  ['cluster health', [['cluster health --exit-code', 'exit code 1 unless healthy']]],
  [
    'cluster restart-safe',
    [['cluster restart-safe 2 --wait 5m', 'wait until broker 2 can be stopped; exit code 1 if it cannot']],
  ],
  ['quorum status', [['quorum status', 'who leads, and how far the others are behind']]],
  [
    'acl list',
    [
      ['acl list', 'all entries'],
      ['acl list alice --topic orders', 'what names this user and bears on this topic'],
    ],
  ],
  [
    'acl allow',
    [
      ['acl allow alice produce --topic orders', 'write, describe and create'],
      ['acl allow billing consume --topic "orders-*" --group billing', 'all topics whose names begin so'],
    ],
  ],
  ['acl deny', [['acl deny "*" all --topic audit --host 192.0.2.0/24', 'nobody from these addresses']]],
  ['acl remove', [['acl remove alice --topic orders', 'what names this user and exactly this topic']]],
  ['acl test', [['acl test alice write --topic orders --host 10.0.0.7', 'exit code 1 when not']]],
  ['user list', [['user list -o wide', 'with iterations']]],
  [
    'user create',
    [
      ['user create alice', 'asks for the password'],
      ['user create alice --password-file alice.txt', 'in a script'],
    ],
  ],
  ['user password', [['user password alice', 'asks for the new one']]],
  [
    'user import',
    [
      ['user import __cluster_metadata-0 --dry-run', "who is in a copy of Kafka's metadata directory"],
      ['user import __cluster_metadata-0 --only alice --replace', 'although alice has a password here'],
    ],
  ],
  ['user delete', [['user delete alice', '']]],
  ['quota list', [['quota list --user alice', 'with the quotas of single clients']]],
  [
    'quota set',
    [
      ['quota set produce=10MB consume=20MB --user alice', 'bytes a second'],
      ['quota set request=50% --client-defaults', 'half a thread for every client without a quota'],
    ],
  ],
  ['quota remove', [['quota remove produce --user alice', 'and without a word all of them']]],
  ['quorum add', [['quorum add 4', 'node 4 votes, once it has caught up']]],
  ['quorum remove', [['quorum remove 1', 'the quorum does without node 1']]],
  ['schema list', [['schema list orders-', 'subjects that begin with orders-']]],
  ['schema versions', [['schema versions orders-value', 'with their ids']]],
  [
    'schema get',
    [
      ['schema get orders-value', 'the latest version'],
      ['schema get --id 7 -o json', 'what a record with this id was written with'],
    ],
  ],
  ['schema register', [['schema register orders-value order.avsc', 'for the values of the topic orders']]],
  ['schema check', [['schema check orders-value order.avsc', 'before a release; exit code 1 if it is not compatible']]],
  [
    'schema delete',
    [
      ['schema delete orders-value 2', 'one version; consumers still find it by its id'],
      ['schema delete orders-value --permanent', 'deletes for good what is deleted already'],
    ],
  ],
  [
    'schema compat',
    [
      ['schema compat orders-value full', 'old and new consumers can read each other’s records'],
      ['schema compat', 'the level of all subjects without one of their own'],
    ],
  ],
  ['log dump', [['log dump 00000000000000000000.log --print-data-log', 'batches and records of a segment']]],
  [
    'produce',
    [
      ['produce orders', 'a record for each line that is typed'],
      ['produce orders -K : --file data.txt -z zstd', 'key:value lines of a file, compressed'],
      ['produce orders -k id-7 --tombstone', 'delete a key of a compacted topic'],
    ],
  ],
  [
    'consume',
    [
      ['consume orders', 'from now on'],
      ['consume orders --from-beginning --exit -f "%k=%v"', 'everything there is, then end'],
      ['consume orders --offset -10 -p 0', 'the last ten of partition 0, and what comes'],
      ['consume orders -g billing -n 5', 'the next five records of a group'],
      ['consume images -g resizers --share', 'as one of the workers of a queue'],
    ],
  ],
  ['doctor', [['doctor -b broker:9092', 'why does a client not get in?']]],
  ['completion', [['completion bash', 'for: eval "$(… completion bash)" in ~/.bashrc']]],
  ['version', [['version', '']]],
]);
