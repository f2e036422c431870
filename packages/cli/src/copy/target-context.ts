/** Connects `topic copy` to its target cluster. Another cluster gets none of the source's addresses or credentials. */
import { Cluster } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import { text } from '../input/options.ts';
import { connectionSettings } from '../settings.ts';

export const targetOptions = {
  'target-bootstrap-server': text('target-bootstrap-server', "The target's cluster; default the source's cluster and login"),
  'target-command-config': text('target-command-config', "A properties file with the address and login of the target's cluster"),
  'target-profile': text('target-profile', "The profile of the target's cluster"),
  'target-schema-registry': text('target-schema-registry', "The URL of the target's schema registry; default its cluster's own"),
};

export type TargetArguments = Readonly<Record<keyof typeof targetOptions, string | undefined>>;

/** The environment variables that describe the source's cluster. */
const sourceVariables = /^(JACKDAW_(BOOTSTRAP_SERVERS?|PROFILE|SCHEMA_REGISTRY)|KAFKA_OPTS)$/;

/** Calls `work` with the target's context, which is `context` itself unless the options name a cluster. */
export async function withTargetContext<T>(
  args: TargetArguments,
  context: Context,
  work: (target: Context) => Promise<T>,
): Promise<T> {
  const connection = {
    'bootstrap-server': args['target-bootstrap-server'],
    'command-config': args['target-command-config'],
    profile: args['target-profile'],
    'command-property': undefined,
  };
  if (Object.values(connection).every((value) => value === undefined)) return work(context);
  const env = Object.fromEntries(Object.entries(context.env).filter(([name]) => !sourceVariables.test(name)));
  const settings = connectionSettings(connection, env);
  if (settings.isDefaultAddress) {
    throw new UsageError("the target's client properties have no bootstrap.servers", 'add it, or pass --target-bootstrap-server');
  }
  for (const warning of settings.warnings) context.out.warn(`target: ${warning}`);
  const { timeoutMs } = context;
  const cluster = await Cluster.connect({
    ...settings.client,
    clientId: 'jackdaw-cli',
    deadlineMs: timeoutMs,
    requestTimeoutMs: timeoutMs,
    connectTimeoutMs: Math.min(timeoutMs, 10_000),
    rejectsOldClusters: true,
  });
  try {
    return await work({
      ...context,
      globals: { ...context.globals, ...connection },
      env,
      bootstrap: settings.bootstrap,
      properties: settings.properties,
      connect: () => Promise.resolve(cluster),
    });
  } finally {
    await cluster.close();
  }
}
