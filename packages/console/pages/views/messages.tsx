// A topic's Messages tab: browse from any position, filter, or tail. The query is stored in the URL, so links can be shared.
import { useLayoutEffect, useState } from 'preact/hooks';
import type { MessageQuery } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { consumeArguments, type ConsumeOptions } from '../messages/content.ts';
import { FilterWarningsNote } from '../messages/filter-warnings-note.tsx';
import { MessageList } from '../messages/message-list.tsx';
import { ResendButton } from '../messages/resend-dialog.tsx';
import { hasFilter, useMessages } from '../messages/search.ts';
import { maxBufferedMessages, useTail } from '../messages/tail.ts';
import { UnevaluatedNote } from '../messages/unevaluated-note.tsx';
import { Field, Select } from '../parts/fields.tsx';
import { Command, Copy, Empty, Problem } from '../parts/texts.tsx';
import { apiUrl } from '../state/api.ts';
import { clusterCommand, quoted } from '../state/command.ts';
import { useApi } from '../state/query.ts';
import { changeQuery, linkTo, route } from '../state/route.ts';

interface MessagesProps {
  readonly topic: string;
  readonly partitions: number;
  readonly mayWrite: boolean;
}

export function Messages({ topic, partitions, mayWrite }: MessagesProps) {
  const { query: address } = route.value;
  const isLive = address.get('live') === '1';
  const query = queryOf(address);
  return (
    <>
      <Toolbar partitions={partitions} isLive={isLive} query={query} />
      {address.has('where') && <p class="note warn">This link's JSON field filter is not applied. Use an expression.</p>}
      <FilterWarningsNote topic={topic} query={query} />
      {isLive ? <LiveMessages topic={topic} query={query} /> : <FoundMessages topic={topic} query={query} mayWrite={mayWrite} />}
    </>
  );
}

function queryOf(address: ReadonlyMap<string, string>): MessageQuery {
  const partition = address.get('partition');
  const contains = address.get('contains');
  const match = address.get('match');
  const from = address.get('from');
  return {
    ...(partition === undefined ? {} : { partition: Number(partition) }),
    ...(contains === undefined ? {} : { contains }),
    ...(match === undefined ? {} : { match }),
    ...(from === undefined ? {} : { from }),
    ...(address.get('committed') === '0' ? { isolation: 'read_uncommitted' as const } : {}),
  };
}

const typingMs = 300;
const exampleExpression = 'json.amount > 100 && (key == "a" || headers.source != "web") && timestamp > time("2026-01-31")';
const starts = [
  { value: 'end', text: 'Newest' },
  { value: 'start', text: 'Oldest' },
  { value: 'offset', text: 'Offset' },
  { value: 'time', text: 'Time' },
  { value: 'relative', text: 'Relative' },
];

function startOf(from = 'end'): string {
  if (from === 'end' || from === 'start') return from;
  if (from.startsWith('@-')) return 'relative';
  return from.startsWith('@') ? 'time' : 'offset';
}

interface ToolbarProps {
  readonly partitions: number;
  readonly isLive: boolean;
  readonly query: MessageQuery;
}

function Toolbar({ partitions, isLive, query }: ToolbarProps) {
  const [start, setStart] = useState(startOf(query.from));
  const choices = [
    { value: '', text: 'All' },
    ...Array.from({ length: partitions }, (_none, id) => ({ value: String(id), text: String(id) })),
  ];
  return (
    <div class="toolbar message-tools">
      <button
        type="button"
        class={isLive ? 'live on' : 'live'}
        aria-pressed={isLive}
        onClick={() => changeQuery({ live: !isLive })}
      >
        <i class="dot" /> Live
      </button>
      {!isLive && (
        <Select
          label="From"
          value={start}
          choices={starts}
          onText={(next) => {
            setStart(next);
            if (next === 'end' || next === 'start') changeQuery({ from: next === 'end' ? null : next });
          }}
        />
      )}
      {!isLive && start === 'offset' && (
        <DebouncedField
          label="Offset"
          name="from"
          inputMode="numeric"
          placeholder="0"
          value={/^\d+$/.test(query.from ?? '') ? query.from : ''}
        />
      )}
      {!isLive && start === 'time' && <TimeField from={query.from ?? ''} />}
      {!isLive && start === 'relative' && (
        <DebouncedField
          label="Since"
          name="from"
          placeholder="-1h or -2d"
          value={startOf(query.from) === 'relative' ? query.from?.slice(1) : ''}
          toParameter={(text) => (/^-?$/.test(text.trim()) ? '' : `@-${text.trim().replace(/^-/, '')}`)}
        />
      )}
      <Select
        label="Partition"
        value={query.partition === undefined ? '' : String(query.partition)}
        choices={choices}
        onText={(partition) => changeQuery({ partition })}
      />
      <DebouncedField label="Contains" name="contains" placeholder="text in key, value, headers" value={query.contains} />
      <label class="check" title="Hides records of open and aborted transactions">
        <input
          type="checkbox"
          checked={query.isolation !== 'read_uncommitted'}
          onChange={(event) => changeQuery({ committed: event.currentTarget.checked ? null : '0' })}
        />
        Committed only
      </label>
      <div class="expression">
        <DebouncedField label="Expression" name="match" placeholder={exampleExpression} value={query.match} />
      </div>
    </div>
  );
}

interface DebouncedFieldProps {
  readonly label: string;
  readonly name: string;
  readonly value: string | undefined;
  readonly placeholder: string;
  readonly inputMode?: 'numeric';
  /** Converts the text to the query parameter's value. */
  readonly toParameter?: (text: string) => string;
}

/**
 * A search field that updates the query after a pause in typing. A click anywhere applies the text at once, so that the clicked
 * button acts on what the user has typed.
 */
function DebouncedField({ label, name, value = '', toParameter = String, ...rest }: DebouncedFieldProps) {
  const [text, setText] = useState(value);
  useLayoutEffect(() => {
    if (text === value) return undefined;
    const cancel = (): void => {
      clearTimeout(timer);
      document.removeEventListener('click', apply, true);
    };
    const apply = (): void => {
      cancel();
      changeQuery({ [name]: toParameter(text) });
    };
    const timer = setTimeout(apply, typingMs);
    document.addEventListener('click', apply, true);
    return cancel;
  }, [text]);
  return <Field label={label} type="search" value={text} onText={setText} {...rest} />;
}

function TimeField({ from }: { from: string }) {
  const at = from.startsWith('@') ? Number(from.slice(1)) : Number.NaN;
  const [text, setText] = useState(Number.isFinite(at) ? localTime(at) : '');
  return (
    <Field
      label="Since"
      type="datetime-local"
      value={text}
      onText={(next) => {
        setText(next);
        const chosen = Date.parse(next);
        if (Number.isFinite(chosen)) changeQuery({ from: `@${chosen}` });
      }}
    />
  );
}

/** Formats a timestamp for a `datetime-local` input: local time, without a zone. */
function localTime(at: number): string {
  return new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

/** Buttons that download or resend the search result, or copy the equivalent CLI command. */
function ExportButtons({ topic, query, messages }: ConsumeOptions) {
  return (
    <span class="buttons">
      <a class="button small" href={apiUrl(['topics', topic, 'download'], { ...query })} download={`${topic}.ndjson`}>
        Download
      </a>
      <a class="button small" href={apiUrl(['topics', topic, 'download'], { ...query, format: 'csv' })} download={`${topic}.csv`}>
        Download CSV
      </a>
      {messages !== null && <ResendButton title="Resend all" topic={topic} query={query} isHidden={messages.length === 0} />}
      {messages?.length !== 0 && (
        <Copy
          text={() => clusterCommand(consumeArguments({ topic, query, messages }))}
          label="for these messages"
          title="Copy as command"
        />
      )}
    </span>
  );
}

function FoundMessages({ topic, query, mayWrite }: { topic: string; query: MessageQuery; mayWrite: boolean }) {
  const { messages, scanned, next, offlinePartitions, openTransactions, unevaluated, isRunning, error, more, stop } = useMessages(
    topic,
    query,
  );
  const isFiltered = hasFilter(query);
  const ending = isRunning ? '…' : next === null && error === null ? ' (search complete)' : '';
  return (
    <>
      <p class="status">
        <span role="status">
          {isRunning && messages.length === 0 && !isFiltered
            ? 'Reading…'
            : isFiltered
              ? `${count(messages.length)} found in ${plural(scanned, 'record')}${ending}`
              : plural(messages.length, 'message')}
        </span>
        {isRunning && isFiltered && (
          <button type="button" class="small" onClick={stop}>
            Stop
          </button>
        )}
        <ExportButtons topic={topic} query={query} messages={messages} />
      </p>
      {error !== null && <Problem text={error} />}
      {offlinePartitions.length > 0 && (
        <Problem text={`These partitions have no leader, so their messages are missing: ${offlinePartitions.join(', ')}.`} />
      )}
      {openTransactions.length > 0 && (
        <p class="note">
          An open transaction holds back the messages from{' '}
          {openTransactions.map(({ partition, offset }) => `${partition}:${offset}`).join(', ')} on. To see them, clear{' '}
          <i>Committed only</i>.
        </p>
      )}
      <UnevaluatedNote topic={topic} unevaluated={unevaluated} />
      <MessageList topic={topic} messages={messages} />
      {messages.length === 0 && !isRunning && error === null && (
        <Empty>
          {isFiltered && next === null ? (
            <p>No message matches.</p>
          ) : (
            !isFiltered && <NoMessages topic={topic} mayWrite={mayWrite} />
          )}
        </Empty>
      )}
      {next !== null && !isRunning && (
        <button type="button" class="more" onClick={more}>
          {isFiltered ? 'Continue searching' : 'More messages'}
        </button>
      )}
    </>
  );
}

function NoMessages({ topic, mayWrite }: { topic: string; mayWrite: boolean }) {
  return (
    <>
      <p>There are no messages here. {mayWrite && <a href={linkTo(['topics', topic, 'produce'])}>Produce one</a>}</p>
      <Command text={`echo hello | ${clusterCommand(`produce ${quoted(topic)}`)}`} />
    </>
  );
}

const firstShown = 200;

function LiveMessages({ topic, query }: { topic: string; query: MessageQuery }) {
  const [isHeld, setIsHeld] = useState(false);
  const [limit, setLimit] = useState(firstShown);
  const { from: _from, ...rest } = query;
  const { messages, waiting, arrived, skipped, scanned, unevaluated, isConnected, hasFailed } = useTail({
    topic,
    query: rest,
    isOn: true,
    isHeld,
  });
  // An event stream does not reveal why it failed, so a separate request checks the permission and the filters.
  const { error } = useApi(hasFailed ? ['topics', topic, 'filter'] : null, { query: { ...rest }, everyMs: 5_000 });
  return (
    <>
      <p class="status live-status">
        <button type="button" class={isHeld ? 'primary' : ''} aria-pressed={isHeld} onClick={() => setIsHeld(!isHeld)}>
          {isHeld ? `Resume (${count(waiting)} new)` : 'Pause'}
        </button>
        <span>
          {isConnected ? `${count(arrived)} received` : 'Connecting…'}
          {scanned > arrived && `, ${count(scanned)} records scanned`}
          {arrived > maxBufferedMessages && `; the newest ${count(maxBufferedMessages)} are kept`}
          {skipped > 0 && `; ${count(skipped)} skipped (arrived too fast)`}
        </span>
        <ExportButtons topic={topic} query={rest} messages={null} />
      </p>
      {error !== null && hasFailed && <Problem text={error} />}
      <UnevaluatedNote topic={topic} unevaluated={unevaluated} />
      <MessageList topic={topic} messages={messages.slice(0, limit)} onOpen={() => setIsHeld(true)} />
      {messages.length === 0 && <Empty>Waiting for messages. New messages are buffered while the list is paused.</Empty>}
      {messages.length > limit && (
        <button type="button" class="more" onClick={() => setLimit(limit + firstShown)}>
          Earlier messages ({count(messages.length - limit)})
        </button>
      )}
    </>
  );
}
