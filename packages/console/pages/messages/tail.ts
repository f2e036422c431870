/**
 * The live tail of a topic. While it is paused, new messages are buffered and shown on resume. The list is rendered at most
 * once per animation frame, regardless of the message rate.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Message, MessageQuery, TailProgress, Unevaluated } from '../../src/contract.ts';
import { apiUrl } from '../state/api.ts';

export interface Tail {
  /** Newest first. */
  readonly messages: readonly Message[];
  readonly waiting: number;
  /** The number of matching messages since the tail started, including those dropped from the buffer. */
  readonly arrived: number;
  readonly scanned: number;
  /** The number of messages that the broker skipped because they arrived too fast to display. */
  readonly skipped: number;
  readonly unevaluated?: Unevaluated;
  readonly isConnected: boolean;
  /** True from a stream error until the stream is open again. */
  readonly hasFailed: boolean;
}

/** The maximum number of messages kept for display, and of messages buffered while paused. */
export const maxBufferedMessages = 10_000;

const empty: Tail = { messages: [], waiting: 0, arrived: 0, scanned: 0, skipped: 0, isConnected: false, hasFailed: false };

export function useTail(options: { topic: string; query: MessageQuery; isOn: boolean; isHeld: boolean }): Tail {
  const { topic, query, isOn, isHeld } = options;
  const [tail, setTail] = useState<Tail>(empty);
  const held = useRef(isHeld);
  held.current = isHeld;
  const waiting = useRef<Message[]>([]);
  const key = JSON.stringify([topic, query, isOn]);
  const flush = useRef(() => undefined as void);

  useEffect(() => {
    setTail(empty);
    waiting.current = [];
    if (!isOn) return undefined;
    return follow({ topic, query, held, waiting, flush, setTail });
  }, [key]);
  useEffect(() => {
    if (!isHeld) flush.current();
  }, [isHeld]);
  return tail;
}

interface Following {
  readonly topic: string;
  readonly query: MessageQuery;
  readonly held: { readonly current: boolean };
  readonly waiting: { current: Message[] };
  readonly flush: { current: () => void };
  readonly setTail: (change: (before: Tail) => Tail) => void;
}

function follow({ topic, query, held, waiting, flush, setTail }: Following): () => void {
  /** The next expected offset of each partition, used to drop duplicates after a reconnect. */
  const seen = new Map<number, number>();
  let frame = 0;
  let arrived = 0;
  let progress: TailProgress = { scanned: 0, skipped: 0 };
  let lastAt: number | null = null;
  const show = (): void => {
    frame = 0;
    const fresh = held.current ? [] : waiting.current.toReversed();
    if (!held.current) waiting.current = [];
    setTail((before) => ({
      messages: fresh.length === 0 ? before.messages : [...fresh, ...before.messages].slice(0, maxBufferedMessages),
      waiting: waiting.current.length,
      arrived,
      ...progress,
      isConnected: true,
      hasFailed: false,
    }));
  };
  const scheduleRender = (): void => {
    // A hidden tab gets no animation frames, so messages stay buffered until it is visible again.
    if (frame === 0) frame = requestAnimationFrame(show);
  };
  flush.current = scheduleRender;
  const stop = stream({
    // After a disconnect, resume from the last message's timestamp so that no messages are missed.
    url: () => apiUrl(['topics', topic, 'tail'], { ...query, from: lastAt === null ? 'end' : `@${lastAt}` }),
    onOpen: () => {
      lastAt ??= Date.now();
      scheduleRender();
    },
    onBreak: () => setTail((before) => ({ ...before, isConnected: false, hasFailed: true })),
    onMessage: (message) => {
      if (message.offset < (seen.get(message.partition) ?? 0)) return;
      seen.set(message.partition, message.offset + 1);
      lastAt = Math.min(message.timestamp, Date.now());
      arrived++;
      waiting.current.push(message);
      if (waiting.current.length > maxBufferedMessages) waiting.current.splice(0, waiting.current.length - maxBufferedMessages);
      scheduleRender();
    },
    onProgress: (next) => {
      progress = next;
      scheduleRender();
    },
  });
  return () => {
    cancelAnimationFrame(frame);
    stop();
  };
}

interface StreamOptions {
  readonly url: () => string;
  readonly onOpen: () => void;
  readonly onBreak: () => void;
  readonly onMessage: (message: Message) => void;
  readonly onProgress: (progress: TailProgress) => void;
}

const retryMs = 1000;

/**
 * Opens an event stream and reconnects after errors. The stream is closed while the tab is hidden. `url` is called for each
 * connection.
 */
function stream({ url, onOpen, onBreak, onMessage, onProgress }: StreamOptions): () => void {
  let source: EventSource | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const close = (): void => {
    clearTimeout(timer);
    source?.close();
  };
  const open = (): void => {
    close();
    if (document.hidden) return;
    source = new EventSource(url());
    source.addEventListener('open', onOpen);
    source.addEventListener('error', () => {
      source?.close();
      onBreak();
      timer = setTimeout(open, retryMs);
    });
    source.addEventListener('message', ({ data }: MessageEvent<string>) => onMessage(JSON.parse(data) as Message));
    source.addEventListener('progress', ({ data }: MessageEvent<string>) => onProgress(JSON.parse(data) as TailProgress));
  };
  open();
  document.addEventListener('visibilitychange', open);
  return () => {
    document.removeEventListener('visibilitychange', open);
    close();
  };
}
