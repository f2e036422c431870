/** All clients in the compatibility matrix, in the order of docs/start/clients.md. */
import type { Client } from './client.ts';
import { connect, flink, mirrorMaker, spark, spring, streams } from './clients/applications.ts';
import { franz, kafkaGo, sarama } from './clients/go.ts';
import { java } from './clients/java.ts';
import { confluentJavascript, kafkajs, nodeRdkafka, platformatic } from './clients/node.ts';
import { aiokafka, confluent, kafkaPython } from './clients/python.ts';
import { rdkafka } from './clients/rust.ts';
import type { ProgramOptions } from './options.ts';

export const clients: readonly Client[] = [
  java,
  confluent,
  kafkaPython,
  aiokafka,
  kafkajs,
  platformatic,
  nodeRdkafka,
  confluentJavascript,
  franz,
  sarama,
  kafkaGo,
  rdkafka,
  connect,
  streams,
  mirrorMaker,
  spring,
  spark,
  flink,
];

export interface Chosen {
  readonly client: Client;
  readonly version: string;
}

export type Choice = Pick<ProgramOptions, 'only' | 'versions' | 'isSlice'>;

/** Returns the versions selected by `--only`, `--versions` and `--slice`. Throws if an argument matches nothing. */
export function choose({ only, versions, isSlice }: Choice): Chosen[] {
  const names = clients.map(({ name }) => name);
  const unknown = only.find((arg) => !names.includes(arg));
  if (unknown !== undefined) throw new RangeError(`--only ${unknown}: no such client; there are ${names.join(', ')}`);
  const chosen = clients
    .filter(({ name }) => only.length === 0 || only.includes(name))
    .flatMap((client) => client.versions.map((one) => ({ client, ...one })));
  const missing = versions.find((version) => !chosen.some((one) => one.version === version));
  if (missing !== undefined)
    throw new RangeError(`--versions ${missing}: not in the table of ${only.join(', ') || 'any client'}`);
  const left = chosen.filter((one) => versions.length === 0 || versions.includes(one.version));
  return (isSlice ? newestFirst(left.filter((one) => one.isInSlice === true)) : left).map(({ client, version }) => ({
    client,
    version,
  }));
}

/** Puts the newest version of every client first, so that a run that times out still covers every client. */
function newestFirst<T extends Chosen>(chosen: readonly T[]): T[] {
  const rank = (one: T): number =>
    chosen
      .filter(({ client }) => client === one.client)
      .toReversed()
      .indexOf(one);
  return chosen.toSorted((one, other) => rank(one) - rank(other));
}
