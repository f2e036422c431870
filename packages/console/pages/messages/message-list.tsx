// A list with one line per message. A line expands to show the value, key and headers.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Bytes, Message } from '../../src/contract.ts';
import { bytes, exactTime, localTime, plural, visible, visibleLine, zoneAt } from '../format.ts';
import { ActionButton } from '../parts/form.tsx';
import { Badge, Copy } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { clusterCommand } from '../state/command.ts';
import { consumeArguments, hexDump, jsonOf, keyOfMessage, preview } from './content.ts';
import { saveJson } from './download-link.tsx';
import { JsonTree } from './json-tree.tsx';
import { ResendButton } from './resend-dialog.tsx';

interface ListProps<Row> {
  readonly topic: string;
  readonly messages: readonly Row[];
  readonly onOpen?: () => void;
  readonly isFirstOpen?: boolean;
  /** Replaces the Resend button of an expanded message. */
  readonly actionsOf?: (message: Row) => ComponentChildren;
}

export function MessageList<Row extends Message>({ topic, messages, onOpen, isFirstOpen, actionsOf }: ListProps<Row>) {
  const [open, setOpen] = useState(isFirstOpen === true && messages[0] !== undefined ? keyOfMessage(messages[0]) : null);
  // Rows on both sides of a change of daylight saving time each show their zone.
  const zones = new Set(messages.map(({ timestamp }) => zoneAt(timestamp)));
  const timeText = zones.size === 1 ? localTime : exactTime;
  return (
    <ul class="messages" aria-label="Messages">
      {messages.length > 0 && (
        <li class="message-headings" aria-hidden="true">
          <span>{zones.size === 1 ? `Time (${[...zones].join()})` : 'Time'}</span>
          <span>Partition:offset</span>
          <span>Key</span>
          <span>Value</span>
        </li>
      )}
      {messages.map((message) => {
        const key = keyOfMessage(message);
        const isOpen = key === open;
        return (
          <li key={key} class={isOpen ? 'open' : ''}>
            <button
              type="button"
              class="message-line"
              aria-expanded={isOpen}
              onClick={() => {
                setOpen(isOpen ? null : key);
                if (!isOpen) onOpen?.();
              }}
            >
              <time title={exactTime(message.timestamp)}>{timeText(message.timestamp)}</time>
              <span class="place" title="partition and offset">
                {message.partition}
                <span class="quiet">:{message.offset}</span>
              </span>
              <span class={`key ${message.key === null ? 'quiet' : ''}`}>{preview(message.key)}</span>
              <span class={`value ${message.value === null ? 'quiet' : ''}`}>
                {!isCommitted(message) && <Badge tone="warn">{message.status}</Badge>}
                {preview(message.value)}
              </span>
            </button>
            {isOpen && <Details topic={topic} message={message} actions={actionsOf?.(message)} />}
          </li>
        );
      })}
    </ul>
  );
}

function isCommitted({ status = 'committed' }: Message): boolean {
  return status === 'committed';
}

function Details({ topic, message, actions }: { topic: string; message: Message; actions: ComponentChildren }) {
  const [whole, setWhole] = useState<Message | null>(null);
  const { partition, offset, key, value, headers, omittedHeaders = 0, timestamp } = whole ?? message;
  const isolation = isCommitted(message) ? {} : { isolation: 'read_uncommitted' as const };
  const isCut = omittedHeaders > 0 || [key, value, ...headers.map((header) => header.value)].some((part) => part?.isCut);
  const file = `${topic}-${partition}-${offset}`;
  const load = <Result,>(format?: 'ndjson') =>
    call<Result>(['topics', topic, 'record'], {
      query: { partition, offset, timestamp, format, ...isolation },
    });
  const decoded = value?.data?.json;
  return (
    <div class="message-details">
      <Content title="Value" value={value} />
      <Content title="Key" value={key} />
      {headers.length > 0 && (
        <section>
          <h4>Headers</h4>
          <dl class="headers">
            {headers.map((header, index) => (
              <div key={index}>
                <dt>{visibleLine(header.key)}</dt>
                <dd>{preview(header.value, Infinity, Infinity)}</dd>
              </div>
            ))}
          </dl>
          {omittedHeaders > 0 && <p class="quiet">and {plural(omittedHeaders, 'more header')}</p>}
        </section>
      )}
      <footer>
        <span class="quiet">
          Partition {partition}, offset {offset}, {exactTime(timestamp)}
        </span>
        {isCut && <ActionButton title="Show all" class="small" onRun={async () => setWhole(await load<Message>())} />}
        <ActionButton
          title="Download"
          class="small"
          onRun={async () => saveJson(JSON.stringify(await load('ndjson')), `${file}.json`)}
        />
        {decoded !== undefined && (
          <button type="button" class="small" onClick={() => saveJson(decoded, `${file}-value.json`)}>
            Download decoded
          </button>
        )}
        {actions === undefined && (
          <ResendButton title="Resend" topic={topic} query={isolation} ranges={[{ partition, from: offset, to: offset + 1 }]} />
        )}
        <Copy
          text={() => clusterCommand(consumeArguments({ topic, query: isolation, messages: [message] }))}
          label="for this message"
          title="Copy as command"
        />
        {actions}
      </footer>
    </div>
  );
}

type View = 'json' | 'text' | 'hex';

function Content({ title, value }: { title: string; value: Bytes | null }) {
  const json = jsonOf(value);
  const [chosen, setChosen] = useState<View | null>(null);
  if (value === null) {
    return (
      <section>
        <h4>
          {title}{' '}
          <span class="quiet">null{title === 'Value' && ': a tombstone, which deletes the key in a compacted topic'}</span>
        </h4>
      </section>
    );
  }
  const text = value.data?.json ?? value.text;
  const views: readonly View[] = [
    ...(json === undefined ? [] : ['json' as const]),
    ...(value.text === undefined ? [] : ['text' as const]),
    'hex',
  ];
  const view = chosen ?? views[0] ?? 'hex';
  return (
    <section>
      <h4>
        {title} <span class="quiet">{bytes(value.size)}</span>
        <span class="views" role="group" aria-label={`Show the ${title.toLowerCase()} as`}>
          {views.map((one) => (
            <button key={one} type="button" aria-pressed={one === view} onClick={() => setChosen(one)}>
              {one === 'json' ? 'JSON' : one === 'text' ? 'Text' : 'Hex'}
            </button>
          ))}
        </span>
        {value.data !== undefined && <span class="quiet">schema {value.data.schemaId}</span>}
        {text !== undefined && <Copy text={text} label={`the ${title.toLowerCase()}`} />}
      </h4>
      {view === 'json' && json !== undefined && (
        <div class="content json">
          <JsonTree value={json} />
        </div>
      )}
      {view === 'text' && <pre class="content">{visible(value.text ?? '')}</pre>}
      {view === 'hex' && <pre class="content">{hexDump(value)}</pre>}
      {value.data?.warning !== undefined && <p class="quiet">Warning: {visible(value.data.warning)}</p>}
      {value.decodeError !== undefined && <p class="quiet">Not decoded: {visible(value.decodeError)}</p>}
      {value.isCut === true && <p class="quiet">This is only the start. Choose Show all to see the rest.</p>}
    </section>
  );
}
