/**
 * Builds a development broker's environment: the shell's, minus the variables for the configs that define the local cluster.
 * `dev up` sets those itself. If the shell has them, they are usually meant for another broker, such as one in a compose file.
 */
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import type { SpawnOptions } from './broker-process.ts';
import { clientHost } from './ports.ts';

type Env = Readonly<Record<string, string | undefined>>;

export interface BrokerEnvironment {
  readonly env: Env;
  /**
   * The inherited `KAFKA_` variables that will configure the brokers, which may surprise a user who set them for something
   * else.
   */
  readonly kafkaVariables: readonly string[];
}

/** Matches the config keys that `dev up` sets itself, or that depend on ones that it sets. */
const ownKeys =
  /^((node|broker|cluster)\.id|process\.roles|(advertised\.)?listeners|(.*\.)?listener\..*|(metadata\.)?log\.dirs?|admin\.port)$/;
const otherOwnKeys =
  /^(controller\.quorum\.(voters|bootstrap\.servers)|security\.inter\.broker\.protocol|schema\.registry\.port)$/;

export async function brokerEnvironment(shell: Env): Promise<BrokerEnvironment> {
  // Avoid loading the large broker package if no variable is relevant.
  if (!Object.keys(shell).some((name) => /^((KAFKA|JACKDAW)_|CLUSTER_ID$)/.test(name))) return { env: shell, kafkaVariables: [] };
  const readEnvironment = await fromBroker('readEnvironment');
  const env: Record<string, string | undefined> = { ...shell };
  const kafkaVariables: string[] = [];
  for (const { variable, name, isKnown } of readEnvironment(shell)) {
    if (ownKeys.test(name) || otherOwnKeys.test(name)) delete env[variable];
    else if (isKnown && variable.startsWith('KAFKA_')) kafkaVariables.push(variable);
  }
  return { env, kafkaVariables };
}

/** Returns the listener host, invocation and environment for the brokers that this command spawns. */
export async function spawnOptionsOf({ env, out }: Context): Promise<SpawnOptions & BrokerEnvironment> {
  return { host: await clientHost(), call: out.call, ...(await brokerEnvironment(env)) };
}
