/**
 * Scenarios for kafka-cluster.
 */
import { oneBroker, type Scenario } from '../scenario.ts';

export const clusterScenarios: readonly Scenario[] = [
  {
    name: 'cluster: id',
    cluster: oneBroker,
    run: async ({ bootstrap, compare }) => {
      await compare('kafka-cluster', ['cluster-id', '--bootstrap-server', bootstrap]);
    },
  },
];
