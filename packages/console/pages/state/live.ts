/**
 * Live cluster state, received over one event stream that all pages share. The stream is closed while the tab is hidden. If the
 * connection is lost, the last state stays on screen and the stream reconnects with backoff. A broker that hangs
 * closes no connection, so a watchdog checks that it still responds.
 */
import { batch, signal } from '@preact/signals';
import type { History, HistoryPoint, Overview, TimelineEvent } from '../../src/contract.ts';
import { abandonRequests, apiUrl, call, runningActions, silence } from './api.ts';
import { can, isLoginMissing, loadSession, session, viewer } from './session.ts';

export const overview = signal<Overview | null>(null);
/** Newest first. */
export const timeline = signal<readonly TimelineEvent[]>([]);
export const historyPoints = signal<readonly HistoryPoint[]>([]);
/** Incremented when leaders or ISRs may have changed, which makes the partition map reload. */
export const partitionsVersion = signal(0);
/** The time at which the broker became unreachable, or null while connected. */
export const lostSince = signal<number | null>(null);
/** The current time, for relative timestamps. Updated once per second while the page is visible. */
export const now = signal(Date.now());

const historyMs = 15 * 60_000;
const timelineLength = 500;
const firstRetryMs = 400;
const longestRetryMs = 4000;
/** How often the session is reloaded, which shows that the broker responds, and picks up a change of user or permissions. */
const probeIntervalSeconds = 3;
const maxSilentSeconds = 8;
/** A stream without events for this long is reopened. Its connection may have died unnoticed while the computer slept. */
const maxStreamIdleSeconds = 10;

let stream: EventSource | null = null;
let retryTimer: ReturnType<typeof setTimeout> | undefined;
let retryMs = firstRetryMs;
let streamIdleSeconds = 0;
let secondsSinceProbe = 0;
let isProbing = false;

/** Keeps the event stream open whenever the page is visible and the user is logged in. */
export function followCluster(): void {
  document.addEventListener('visibilitychange', onVisibility);
  keepTime();
  viewer.subscribe(() => {
    close();
    batch(() => {
      overview.value = null;
      timeline.value = [];
      historyPoints.value = [];
    });
    if (!isLoginMissing()) connect();
  });
}

let clock: ReturnType<typeof setInterval> | undefined;

function keepTime(): void {
  clearInterval(clock);
  if (document.hidden) return;
  now.value = Date.now();
  clock = setInterval(() => {
    now.value = Date.now();
    watchBroker();
  }, 1000);
}

/**
 * Runs once per second. It counts ticks instead of reading the clock, so that the time that the computer slept is not silence.
 * Any response ends a silence, so a slow search does not make the broker look down.
 */
function watchBroker(): void {
  if (isLoginMissing() && runningActions.count === 0) {
    silence.seconds = 0;
    return;
  }
  if (++silence.seconds >= maxSilentSeconds) {
    silence.seconds = 0;
    abandonRequests();
    close();
    retryLater();
  }
  if (stream === null) return;
  if (++streamIdleSeconds >= maxStreamIdleSeconds) connect();
  if (++secondsSinceProbe < probeIntervalSeconds || isProbing) return;
  secondsSinceProbe = 0;
  isProbing = true;
  // A failed probe needs no handling, because it leaves the silence unbroken.
  void loadSession()
    .catch(() => undefined)
    .finally(() => (isProbing = false));
}

function onVisibility(): void {
  silence.seconds = 0;
  keepTime();
  if (document.hidden) close();
  else if (stream === null && !isLoginMissing()) connect();
}

function connect(): void {
  close();
  streamIdleSeconds = 0;
  if (session.value === null) {
    loadSession().catch(retryLater);
    return;
  }
  if (document.hidden) return;
  // The ids of timeline events are local to a broker, and a load balancer could send a separate request to another one.
  const source = new EventSource(apiUrl(['events'], { backlog: true, heartbeat: true }));
  stream = source;
  source.addEventListener('open', () => void onOpen(source));
  source.addEventListener('error', () => {
    if (stream !== source) return;
    close();
    retryLater();
  });
  on(source, 'heartbeat', () => undefined);
  on<Overview>(source, 'overview', onOverview);
  on<TimelineEvent[]>(source, 'backlog', (events) => (timeline.value = merged(events, [])));
  on<TimelineEvent>(source, 'timeline', onTimeline);
  on<HistoryPoint>(source, 'history', onHistory);
}

function on<Data>(source: EventSource, type: string, handler: (data: Data) => void): void {
  source.addEventListener(type, (event: MessageEvent<string>) => {
    lostSince.value = null;
    silence.seconds = 0;
    streamIdleSeconds = 0;
    handler(JSON.parse(event.data) as Data);
  });
}

function close(): void {
  clearTimeout(retryTimer);
  stream?.close();
  stream = null;
}

function retryLater(): void {
  lostSince.value ??= Date.now();
  clearTimeout(retryTimer);
  // A hidden tab reconnects when it becomes visible.
  if (document.hidden) return;
  retryTimer = setTimeout(() => {
    // EventSource does not report why it failed. The session request does, for example if the login has expired.
    loadSession().then(() => {
      if (stream === null && !isLoginMissing()) connect();
    }, retryLater);
  }, retryMs);
  retryMs = Math.min(retryMs * 1.6, longestRetryMs);
}

async function onOpen(source: EventSource): Promise<void> {
  retryMs = firstRetryMs;
  lostSince.value = null;
  partitionsVersion.value++;
  if (!can('describeCluster')) return;
  const history = await call<History>(['history']).catch(() => null);
  if (stream === source && history !== null) historyPoints.value = history.points;
}

function onOverview(next: Overview): void {
  const before = overview.value;
  overview.value = next;
  if (before === null || mapFingerprintOf(before) !== mapFingerprintOf(next)) partitionsVersion.value++;
}

/** Returns a fingerprint that changes when the partition map needs reloading. */
function mapFingerprintOf({ brokers, offline, underReplicated, underMinIsr, moving, partitions }: Overview): string {
  const ofBrokers = brokers.map(({ id, state, leaders, replicas }) => [id, state, leaders, replicas]);
  return JSON.stringify([ofBrokers, offline, underReplicated, underMinIsr, moving, partitions]);
}

function onTimeline(event: TimelineEvent): void {
  timeline.value = merged([event], timeline.value);
  partitionsVersion.value++;
}

function merged(some: readonly TimelineEvent[], more: readonly TimelineEvent[]): readonly TimelineEvent[] {
  const byId = new Map([...more, ...some].map((event) => [event.id, event]));
  return [...byId.values()].toSorted((a, b) => b.id - a.id).slice(0, timelineLength);
}

function onHistory(point: HistoryPoint): void {
  historyPoints.value = [...historyPoints.value.filter(({ at }) => at < point.at && at > point.at - historyMs), point];
}
