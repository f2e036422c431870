/**
 * Routes for cluster-wide data: the overview, brokers, timeline and recent history.
 */
import { ApiError } from '@jackdaw/http';
import type { History } from '../contract.ts';
import { settledHistory } from '../stats/settled-history.ts';
import { historyStepMs } from '../stats/history.ts';
import type { Route } from '../http/call.ts';
import { canSeeEvent } from '../permissions.ts';
import { brokerRows } from './broker-rows.ts';
import { overviewOf, refreshSurvey } from './health.ts';

export const overviewRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/overview',
    handle: async (call) => {
      call.rights.expectOnCluster('DESCRIBE');
      await Promise.all([call.stats.whenKnown(), call.counts.whenKnown(), refreshSurvey(call.host)]);
      return overviewOf(call);
    },
  },
  {
    method: 'GET',
    path: '/brokers',
    handle: async (call) => {
      call.rights.expectOnCluster('DESCRIBE');
      await Promise.all([call.stats.whenKnown(), call.counts.whenKnown()]);
      if (call.host.quorum().leaderId === null) await refreshSurvey(call.host);
      return { brokers: brokerRows(call) };
    },
  },
  {
    method: 'GET',
    path: '/timeline',
    handle: ({ timeline, rights }) => {
      rights.expectOnCluster('DESCRIBE');
      return { events: timeline.events.filter((event) => canSeeEvent(rights, event)) };
    },
  },
  {
    method: 'GET',
    path: '/history',
    handle: async ({ host, stats, rights, query }): Promise<History> => {
      const topic = query.get('topic');
      if (topic === null) rights.expectOnCluster('DESCRIBE');
      else if (!rights.authorize('TOPIC', topic, 'DESCRIBE')) {
        throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `not authorized to describe topic ${topic}`);
      }
      await stats.whenKnown();
      const byBroker = topic === null ? stats.history : await stats.historyOf(topic);
      return { stepMs: historyStepMs, points: settledHistory(byBroker.values(), host.clock.wallMs()) };
    },
  },
];
