/**
 * One request to the API on its way to a route, and what a route is.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Cluster } from '@jackdaw/client';
import type { RequestScope, RoutePattern, UserClients, UserProducers } from '@jackdaw/http';
import type { ClusterStats } from '../stats/cluster-stats.ts';
import type { PartitionCounts } from '../stats/partition-counts.ts';
import type { ConsoleHost, ConsoleUser } from '../host.ts';
import type { Rights } from '../rights.ts';
import type { LogReader } from '../messages/log-reader.ts';
import type { ChangeFeed } from '../change-feed.ts';
import type { OverviewFeed } from '../overview-feed.ts';
import type { Timeline } from '../timeline/timeline.ts';
import type { EventStreams } from './event-streams.ts';
import type { Sessions } from './sessions.ts';

/** What all routes share. */
export interface Parts {
  readonly host: ConsoleHost;
  readonly sessions: Sessions;
  readonly clients: UserClients;
  readonly producers: UserProducers;
  readonly stats: ClusterStats;
  readonly counts: PartitionCounts;
  readonly timeline: Timeline;
  readonly changes: ChangeFeed;
  readonly overviews: OverviewFeed;
  readonly streams: EventStreams;
  readonly logs: LogReader;
}

export interface Call extends Parts {
  readonly user: ConsoleUser;
  readonly rights: Rights;
  /** Of `:name` in the path. */
  readonly name: string;
  readonly query: URLSearchParams;
  /** Parsed JSON; undefined without a body. */
  readonly body: unknown;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly scope: RequestScope;
  /** The cluster, asked as this user. */
  readonly ask: <T>(question: (cluster: Cluster) => Promise<T>) => Promise<T>;
}

/** The route has written the answer itself. */
export const isAnswered = Symbol('answered');

/** A response body that is already serialized. */
export class JsonText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Its path is below `/api/v1`. */
export interface Route extends RoutePattern {
  /** Without a login, `user` is nobody: only the session's own routes. */
  readonly isOpen?: true;
  /** Gives the body of the answer. */
  readonly answer: (call: Call) => unknown;
}
