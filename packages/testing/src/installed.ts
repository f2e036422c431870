/**
 * The exports of the installed package. They match index.ts, but with types that depend on no other package. The compiled
 * declarations are shipped as they are, and the code is part of the CLI's bundle (scripts/bundle.mjs).
 */
import type { ClusterOptions, TestCluster as Cluster } from './api.ts';
import * as testing from './index.ts';

export type {
  ClusterBroker,
  ClusterClient,
  ClusterLogin,
  ClusterMetadata,
  ClusterOptions,
  NewRecord,
  ReadOptions,
  ReadRecord,
  RunningBroker,
  TestQueueOptions,
  TopicMetadata,
  TopicOptions,
} from './api.ts';

/** Starts a cluster in this process, and resolves once it is serving. Call `stop` at the end of the test. */
export const startCluster: (options?: ClusterOptions) => Promise<Cluster> = testing.startCluster;

export type TestCluster = Cluster;
export const TestCluster: { start(options?: ClusterOptions): Promise<Cluster> } = testing.TestCluster;

/** Returns `count` distinct ports that are currently free on 127.0.0.1. */
export const freePorts: (count: number) => Promise<number[]> = testing.freePorts;

/** Broker settings that make a test cluster fast. The `config` option overrides them. */
export const testDefaults: Readonly<Record<string, string>> = testing.testDefaults;
