/**
 * Determines the initial voters of a new cluster without static voters, from the `--standalone` and `--initial-controllers`
 * options of `jackdaw server format`. Follows the rules of Kafka's StorageTool.
 */
import type { LoadedConfig } from '@jackdaw/broker';
import { fromBroker } from './broker-package.ts';
import { UsageError } from './failure.ts';

type BrokerConfig = Extract<LoadedConfig, { ok: true }>['config'];

export interface VoterArgs {
  readonly standalone: boolean;
  readonly 'join-later': boolean;
  /** A list in the form `id@host:port:directory-id,…`, or false for `--no-initial-controllers`. */
  readonly 'initial-controllers': string | false | undefined;
}

export interface FirstVoter {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** Null if a random id should be generated. */
  readonly directoryId: string | null;
}

/** Returns the initial voters. Null if the config lists static voters, or if the node will join an existing cluster. */
export async function firstVoters(args: VoterArgs, config: BrokerConfig): Promise<readonly FirstVoter[] | null> {
  const { standalone } = args;
  const list = args['join-later'] ? false : args['initial-controllers'];
  if (standalone && list !== undefined) {
    const other = list === false ? '--no-initial-controllers' : '--initial-controllers';
    throw new UsageError(`--standalone and ${other} are mutually exclusive`);
  }
  if (typeof list === 'string') {
    if (config.view.list('controller.quorum.voters').length > 0) {
      throw new UsageError(
        '--initial-controllers cannot be combined with controller.quorum.voters',
        'remove that key, and set controller.quorum.bootstrap.servers instead',
      );
    }
    return await parseFirstVoters(list);
  }
  if (!standalone || config.view.list('controller.quorum.voters').length > 0) return null;
  if (!config.roles.controller) {
    throw new UsageError('--standalone requires the controller role', 'add controller to process.roles, or omit --standalone');
  }
  const { host, port, advertised } = config.controllerListener;
  return [{ id: config.nodeId, host: advertised?.host ?? host, port: advertised?.port ?? port, directoryId: null }];
}

/** Parses an `--initial-controllers` list, like Kafka's `DynamicVoters.parse`. */
export async function parseFirstVoters(text: string): Promise<readonly FirstVoter[]> {
  const remedy = 'use id@host:port:directory-id,…; generate directory ids with `jackdaw server random-uuid`';
  const parts = text.split(',').map((part) => part.trim());
  const matches = parts.map((part) => {
    const match = /^(.+):([A-Za-z0-9_-]{22})$/.exec(part);
    if (match === null) throw new UsageError(`--initial-controllers: "${part}" does not end with a directory id`, remedy);
    return { address: match[1] ?? '', directoryId: match[2] ?? '' };
  });
  const voters = (await fromBroker('parseVoters'))(matches.map(({ address }) => address));
  if (!voters.ok) throw new UsageError(`--initial-controllers: ${voters.error}`, remedy);
  return voters.value.map((voter, i) => ({ ...voter, directoryId: matches[i]?.directoryId ?? null }));
}
