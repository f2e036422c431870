/**
 * All scenarios, in the order in which they run on their cluster.
 */
import type { Scenario } from './scenario.ts';
import { clusterScenarios } from './scenarios/cluster.ts';
import { consoleConsumerScenarios } from './scenarios/console-consumer.ts';
import { consoleProducerScenarios } from './scenarios/console-producer.ts';
import { consumerGroupScenarios } from './scenarios/consumer-groups.ts';

export const scenarios: readonly Scenario[] = [
  // Scripts that run a node.
  // Scripts that manage a cluster.
  ...clusterScenarios,
  // Scripts for records and their consumers.
  ...consoleProducerScenarios,
  ...consoleConsumerScenarios,
  ...consumerGroupScenarios,
];
