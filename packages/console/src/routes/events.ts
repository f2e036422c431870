/**
 * The event stream that pushes the overview, timeline events, chart points and partition changes to a page. The user's ACLs are
 * checked again for each event.
 */
import { setRepeating, type Timer } from '@jackdaw/base';
import { badRequest, isOn, openEventStream, type EventStream } from '@jackdaw/http';
import type { ConsoleEvent } from '../contract.ts';
import type { ClusterChange } from '../host.ts';
import { canSeeEvent } from '../permissions.ts';
import { responseSent, type Call, type Route } from '../http/call.ts';
import { gatherMs } from '../overview-feed.ts';
import { cellsOf } from './partitions.ts';

/** The maximum number of topics that one page may follow. */
const maxTopics = 500;
/** A browser hides the stream's keep-alive comments from the page, so a page needs an event to notice a silent broker. */
const heartbeatIntervalMs = 2_000;

export const eventRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/events',
    handle: (call) => {
      const topics = (call.query.get('topics') ?? '').split(',').filter((name) => name !== '');
      if (topics.length > maxTopics) throw badRequest(`topics lists ${topics.length} topics; the limit is ${maxTopics}`);
      const feed = new PageFeed(call, new Set(topics.filter((name) => call.rights.on('TOPIC', name, 'DESCRIBE'))));
      feed.begin(openEventStream(call.scope));
      call.scope.onAbort(() => feed.close());
      return responseSent;
    },
  },
];

class PageFeed {
  readonly #call: Call;
  readonly #topics: ReadonlySet<string>;
  readonly #changed = new Set<string>();
  #stream: EventStream | null = null;
  #stops: readonly (() => void)[] = [];
  #timer: Timer | null = null;

  constructor(call: Call, topics: ReadonlySet<string>) {
    this.#call = call;
    this.#topics = topics;
  }

  begin(stream: EventStream): void {
    const { changes, overviews, rights, query, timeline } = this.#call;
    this.#stream = stream;
    if (isOn(query, 'backlog') && rights.onCluster('DESCRIBE')) {
      this.#send({ type: 'backlog', data: timeline.events.filter((event) => canSeeEvent(rights, event)) });
    }
    this.#stops = [
      ...(isOn(query, 'heartbeat') ? [this.#startHeartbeats()] : []),
      ...(this.#topics.size > 0 ? [changes.onChange((change) => this.#onChange(change))] : []),
      ...(rights.onCluster('DESCRIBE')
        ? [
            changes.onEvent((event) => {
              if (rights.onCluster('DESCRIBE') && canSeeEvent(rights, event)) this.#send({ type: 'timeline', data: event });
            }),
            overviews.follow((type, json) => {
              if (rights.onCluster('DESCRIBE')) stream.sendText(type, json);
            }),
          ]
        : []),
    ];
  }

  close(): void {
    this.#timer?.cancel();
    for (const stop of this.#stops) stop();
  }

  /** Returns a function that stops them. */
  #startHeartbeats(): () => void {
    const send = (): void => this.#send({ type: 'heartbeat', data: null });
    send();
    const timer = setRepeating(this.#call.host.scheduler, heartbeatIntervalMs, send);
    return () => timer.cancel();
  }

  #send({ type, data }: ConsoleEvent): void {
    this.#stream?.send(type, data);
  }

  #onChange({ changedPartitions, createdTopics, deletedTopics }: ClusterChange): void {
    const { host } = this.#call;
    const { topicsById } = host.cluster();
    const names = [
      ...[...changedPartitions.keys()].flatMap((id) => topicsById.get(id)?.name ?? []),
      ...createdTopics.values(),
      ...[...deletedTopics.values()].map(({ name }) => name),
    ];
    for (const name of names) if (this.#topics.has(name)) this.#changed.add(name);
    if (this.#changed.size > 0) this.#timer ??= host.scheduler.setTimer(gatherMs, () => this.#sendChanges());
  }

  #sendChanges(): void {
    this.#timer = null;
    for (const name of this.#changed) {
      if (!this.#call.rights.on('TOPIC', name, 'DESCRIBE')) continue;
      const topic = this.#call.host.cluster().topicByName(name);
      this.#send({ type: 'partitions', data: { topic: name, partitions: topic === null ? [] : cellsOf(topic) } });
    }
    this.#changed.clear();
  }
}
