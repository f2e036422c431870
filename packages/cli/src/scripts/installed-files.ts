/**
 * The files of `jackdaw scripts install`, laid out like a Kafka distribution: shell launchers in `bin`, and configs in `config`.
 */
import { shellQuote } from '../invocation.ts';
import { scripts } from './script-table.ts';

/** The second line of every launcher. A file without it belongs to another program. */
export const launcherMark = "# A stand-in for Kafka's script, written by `jackdaw scripts install`.";

/** Returns each launcher's text by its name, without `.sh`. `program` is the command line that starts this CLI. */
export function launchers(home: string, program: readonly string[]): ReadonlyMap<string, string> {
  const [jackdaw, quotedHome] = [program.map((arg) => shellQuote(arg, 'linux')).join(' '), shellQuote(home, 'linux')];
  const bodies: (readonly [string, string])[] = [
    ...[...scripts.keys()].map((name) => [name, `JACKDAW_HOME=${quotedHome} exec ${jackdaw} scripts run ${name} "$@"`] as const),
    ['kafka-server-start', serverStart(jackdaw, quotedHome)],
    ['zookeeper-server-start', "echo 'ZooKeeper is not needed: Jackdaw has a built-in controller.'"],
  ];
  return new Map(bodies.map(([name, body]) => [name, `#!/bin/sh\n${launcherMark}\n${body}\n`]));
}

/** The broker replaces the shell, so that it gets the signals and can choose its heap size. */
function serverStart(jackdaw: string, home: string): string {
  return `if [ "$1" = -daemon ] && [ $# -gt 1 ]; then
  shift
  logs=\${LOG_DIR:-${home}/logs}
  mkdir -p "$logs" && : >"$logs/kafkaServer.out" || exit 1
  nohup "$0" "$@" >"$logs/kafkaServer.out" 2>&1 </dev/null &
  exit 0
fi
case \${1:--} in
  -*) echo "USAGE: $0 [-daemon] server.properties [--override property=value]*" && exit 1 ;;
esac
exec ${jackdaw} server start --kafka-home ${home} --config "$@"`;
}

const nodeConfig = (
  quorum: string,
): string => `# One node that is both a broker and a controller, with the ports and the data directory of Kafka's quick start.
# It has no authentication, and listens on all interfaces.
process.roles=broker,controller
node.id=1
${quorum}
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
inter.broker.listener.name=PLAINTEXT
log.dirs=/tmp/kraft-combined-logs
`;

/** The config files by path. Tutorials for Kafka 3 use the second one. */
export const configFiles: ReadonlyMap<string, string> = new Map([
  ['config/server.properties', nodeConfig('controller.quorum.bootstrap.servers=localhost:9093')],
  ['config/kraft/server.properties', nodeConfig('controller.quorum.voters=1@localhost:9093')],
]);
