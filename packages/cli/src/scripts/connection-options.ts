/**
 * The connection options that Kafka's admin tools share.
 */
import type { ScriptArgs, ScriptOptions } from './script-args.ts';
import type { ScriptConnection } from './script.ts';

export const connectionOptions = {
  'bootstrap-server': { takes: 'value', describe: "The cluster's bootstrap servers, as host:port,…" },
  'command-config': { takes: 'value', describe: 'A file with client properties' },
  'bootstrap-controller': { alternative: "use --bootstrap-server with a broker's address" },
  zookeeper: { alternative: "use --bootstrap-server with a broker's address; there is no ZooKeeper" },
} as const satisfies ScriptOptions;

export function adminConnection(args: ScriptArgs): ScriptConnection {
  return { 'bootstrap-server': args.required('bootstrap-server'), 'command-config': args.value('command-config') };
}
