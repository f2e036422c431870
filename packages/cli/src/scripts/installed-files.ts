/**
 * The files of `jackdaw scripts install`, laid out like a Kafka distribution: shell launchers in `bin`, batch files in
 * `bin/windows`, and configs in `config`.
 */
import { homedir, tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { shellQuote } from '../invocation.ts';
import { alternatives, scripts } from './script-table.ts';

/** A comment in every launcher. A file without it belongs to another program. */
export const launcherMark = "A stand-in for Kafka's script, written by `jackdaw scripts install`.";

const noZooKeeper = 'ZooKeeper is not needed: Jackdaw has a built-in controller.';

/** Returns each launcher's text by its path in `home`. `node` and `program` are the absolute paths of Node.js and this CLI. */
export function launchers(home: string, node: string, program: string): ReadonlyMap<string, string> {
  const [jackdaw, quotedHome] = [[node, program].map((arg) => shellQuote(arg, 'linux')).join(' '), shellQuote(home, 'linux')];
  // cmd.exe reads a batch file in the console's code page, so the file can contain only ASCII paths.
  const windowsNode = /^[A-Za-z]:[\w\\ .()@+~-]+$/.test(node) ? `"${node}"` : 'node';
  const shellRun = (name: string): string => `JACKDAW_HOME=${quotedHome} exec ${jackdaw} scripts run ${name} "$@"`;
  const files = new Map([['bin/windows/run-script.cjs', windowsRunner(program)]]);
  const add = (name: string, shell = shellRun(name), batch = `${windowsNode} "%~dp0run-script.cjs" ${name} %*`): void => {
    for (const file of [name, `${name}.sh`]) files.set(`bin/${file}`, `#!/bin/sh\n# ${launcherMark}\n${shell}\n`);
    files.set(`bin/windows/${name}.bat`, `@echo off\r\nrem ${launcherMark}\r\n${batch}\r\n`);
  };
  for (const name of [...scripts.keys(), ...alternatives.keys()]) add(name);
  add('kafka-server-start', serverStart(jackdaw, shellQuote(node, 'linux'), quotedHome));
  // kafka-server-stop finds a broker by the command line that kafka-server-start gives it.
  const startBroker = `[ "$1" = kafka.Kafka ] && shift && exec ${quotedHome}/bin/kafka-server-start "$@"`;
  add('kafka-run-class', `${startBroker}\n${shellRun('kafka-run-class')}`);
  for (const name of ['zookeeper-server-start', 'zookeeper-server-stop'])
    add(name, `echo '${noZooKeeper}'`, `echo ${noZooKeeper}`);
  return files;
}

function windowsRunner(program: string): string {
  return `// ${launcherMark}
process.env.JACKDAW_HOME = require('node:path').resolve(module.path, '../..');
process.argv.splice(1, 1, ${JSON.stringify(program)}, 'scripts', 'run');
require(process.argv[1]);
`;
}

/** Does what the `setsid` command does, which macOS lacks. */
const startDetached =
  'require("node:child_process").spawn(process.argv[1], process.argv.slice(2), { detached: true, stdio: "inherit" }).unref()';

/**
 * The broker replaces the shell, so that it gets the signals and can choose its heap size.
 *
 * A daemon needs a session of its own. Kafka's `nohup` would not do, because Node.js resets ignored signals when it starts. The
 * trap covers only the moment before the daemon has left the terminal's session.
 */
function serverStart(jackdaw: string, node: string, home: string): string {
  return `if [ "$1" = -daemon ] && [ $# -gt 1 ]; then
  shift
  logs=\${LOG_DIR:-${home}/logs}
  mkdir -p "$logs" && : >"$logs/kafkaServer.out" || exit 1
  if command -v setsid >/dev/null; then
    trap '' HUP
    setsid /bin/sh "$0" "$@" >"$logs/kafkaServer.out" 2>&1 </dev/null &
    exit 0
  fi
  exec ${node} -e '${startDetached}' -- /bin/sh "$0" "$@" >"$logs/kafkaServer.out" 2>&1 </dev/null
fi
case \${1:--} in
  -*) echo "USAGE: $0 [-daemon] server.properties [--override property=value]*" && exit 1 ;;
esac
exec ${jackdaw} server start --kafka-home ${home} --config "$@"`;
}

/** Where the sample node listens, and where it keeps its data. */
export interface SampleNode {
  /** Empty for all interfaces. */
  readonly host: string;
  readonly logDir: string;
}

export function sampleNode(home: string, env: Readonly<Record<string, string | undefined>>): SampleNode {
  // A published port cannot reach a container's loopback address. In the image, the broker puts its data on a volume by itself.
  if (env['JACKDAW_IMAGE']) return { host: '', logDir: '/tmp/kraft-combined-logs' };
  const isTemporary = [tmpdir(), '/tmp'].some((directory) => `${home}${sep}`.startsWith(`${directory}${sep}`));
  const userData = env['XDG_DATA_HOME'] || join(homedir(), '.local', 'share');
  const logDir = isTemporary ? join(userData, 'jackdaw', 'kraft-combined-logs') : join(home, 'data');
  return { host: 'localhost', logDir: logDir.replaceAll(sep, '/') };
}

const nodeConfig = (
  { host, logDir }: SampleNode,
  quorum: string,
): string => `# One node that is both a broker and a controller, with the ports of Kafka's quick start. It has no authentication.
process.roles=broker,controller
node.id=1
${quorum}
# For clients on other machines, listen on PLAINTEXT://:9092 and advertise this machine's name. Keep the CONTROLLER entries.
listeners=PLAINTEXT://${host}:9092,CONTROLLER://${host}:9093
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
inter.broker.listener.name=PLAINTEXT
log.dirs=${logDir}
`;

/** The config files by path. Tutorials for Kafka 3 use the second one. */
export function configFiles(node: SampleNode): ReadonlyMap<string, string> {
  return new Map([
    ['config/server.properties', nodeConfig(node, 'controller.quorum.bootstrap.servers=localhost:9093')],
    ['config/kraft/server.properties', nodeConfig(node, 'controller.quorum.voters=1@localhost:9093')],
    ['config/zookeeper.properties', `# ${noZooKeeper} This file has no effect.\ndataDir=/tmp/zookeeper\nclientPort=2181\n`],
    ['config/producer.properties', 'bootstrap.servers=localhost:9092\ncompression.type=none\n'],
    ['config/consumer.properties', 'bootstrap.servers=localhost:9092\ngroup.id=test-consumer-group\n'],
  ]);
}

export function editedConfigWarnings(config: BrokerConfig): string[] {
  return [...quorumWarnings(config), ...loopbackWarnings(config)];
}

/** Kafka's sample listens on all interfaces, so tutorials for remote clients change only the advertised address. */
function loopbackWarnings({ listeners }: BrokerConfig): string[] {
  return listeners.flatMap(({ name, host, port, advertised }) =>
    host !== 'localhost' || advertised === null || /^(localhost|127\..*|::1)$/.test(advertised.host)
      ? []
      : [
          `listener ${name} advertises ${advertised.host}, but listens only on localhost; ` +
            `for remote clients, put ${name}://:${port} in listeners`,
        ],
  );
}

/**
 * Tutorials for ZooKeeper replace the listeners of `config/server.properties`. The node's controller listener then moves to
 * another port, and the node waits for a quorum at its former address.
 */
function quorumWarnings({ nodeId, roles, voters, bootstrapServers }: BrokerConfig): string[] {
  if (nodeId !== 1 || !roles.controller || voters.length > 0 || bootstrapServers.join() !== 'localhost:9093') return [];
  return [
    'this node waits for another controller at localhost:9093; to run it alone, append ,CONTROLLER://localhost:9093 to listeners',
  ];
}
