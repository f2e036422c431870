// A topic's Messages tab: browse from any position, filter, or tail. The query is stored in the URL, so links can be shared.
import { useState } from 'preact/hooks';
import type { MessageQuery } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { consumeArguments, type ConsumeOptions } from '../messages/content.ts';
import { DownloadLink } from '../messages/download-link.tsx';
import { FilterWarningsNote } from '../messages/filter-warnings-note.tsx';
import { MessageList } from '../messages/message-list.tsx';
import { ResendButton } from '../messages/resend-dialog.tsx';
import { hasFilter, useMessages } from '../messages/search.ts';
import { maxBufferedMessages, useTail } from '../messages/tail.ts';
import { UnevaluatedNote } from '../messages/unevaluated-note.tsx';
import { DataScope } from '../parts/data-scope.tsx';
import { Select } from '../parts/fields.tsx';
import { QueryField, QueryTime } from '../parts/query-fields.tsx';
import { Command, Copy, Empty, Problem } from '../parts/texts.tsx';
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
      <DataScope>
        <FilterWarningsNote topic={topic} query={query} />
        {isLive ? (
          <LiveMessages topic={topic} query={query} />
        ) : (
          <FoundMessages topic={topic} query={query} mayWrite={mayWrite} />
        )}
      </DataScope>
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

const exampleExpression = 'json.amount > 100 && (key == "a" || headers.source != "web") && timestamp > time("2026-01-31")';
const starts = [
  { value: 'end', text: 'Newest' },
  { value: 'start', text: 'Oldest' },
  { value: 'offset', text: 'Offset' },
  { value: 'time', text: 'Time' },
  { value: 'relative', text: 'Relative' },
];

function startOf(from: string): string {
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
  // The parameter `start` remembers the kind of position while its field is empty.
  const start = query.from === undefined ? (route.value.query.get('start') ?? 'end') : startOf(query.from);
  const alsoSets = { start };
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
          onText={(next) => changeQuery({ from: next === 'start' && next, start: next !== 'start' && next !== 'end' && next })}
        />
      )}
      {!isLive && start === 'offset' && (
        <QueryField label="Offset" name="from" inputMode="numeric" placeholder="newest" alsoSets={alsoSets} />
      )}
      {!isLive && start === 'time' && <QueryTime label="Since" name="from" alsoSets={alsoSets} />}
      {!isLive && start === 'relative' && (
        <QueryField
          label="Since"
          name="from"
          placeholder="-1h or -2d"
          alsoSets={alsoSets}
          toText={(from) => from.slice(1)}
          toParameter={(text) => (/^-?$/.test(text.trim()) ? '' : `@-${text.trim().replace(/^-/, '')}`)}
        />
      )}
      <Select
        label="Partition"
        value={query.partition === undefined ? '' : String(query.partition)}
        choices={choices}
        onText={(partition) => changeQuery({ partition })}
      />
      <QueryField label="Contains" name="contains" placeholder="text in key, value, headers" />
      <label class="check" title="Hides records of open and aborted transactions">
        <input
          type="checkbox"
          checked={query.isolation !== 'read_uncommitted'}
          onChange={(event) => changeQuery({ committed: event.currentTarget.checked ? null : '0' })}
        />
        Committed only
      </label>
      <div class="expression">
        <QueryField label="Expression" name="match" placeholder={exampleExpression} />
      </div>
    </div>
  );
}

/** Buttons that download or resend the search result, or copy the equivalent CLI command. */
function ExportButtons({ topic, query, messages }: ConsumeOptions) {
  return (
    <span class="buttons">
      <DownloadLink topic={topic} query={query} format="ndjson">
        Download
      </DownloadLink>
      <DownloadLink topic={topic} query={query} format="csv">
        Download CSV
      </DownloadLink>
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
  const { messages, scanned, next, offlinePartitions, openTransactions, unevaluated, isRunning, failure, more, stop } =
    useMessages(topic, query);
  const isFiltered = hasFilter(query);
  if (failure !== null && failure.status !== 'stale') return null;
  const ending = isRunning ? '…' : next === null && failure === null ? ' (search complete)' : '';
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
      {offlinePartitions.length > 0 && (
        <Problem text={`These partitions have no leader, so their messages are missing: ${offlinePartitions.join(', ')}.`} />
      )}
      {openTransactions.length > 0 && (
        <p class="note">
          An <a href={linkTo(['transactions'])}>open transaction</a> holds back the messages from{' '}
          {openTransactions.map(({ partition, offset }) => `${partition}:${offset}`).join(', ')} on. To see them, clear{' '}
          <i>Committed only</i>.
        </p>
      )}
      <UnevaluatedNote topic={topic} unevaluated={unevaluated} />
      <MessageList topic={topic} messages={messages} />
      {messages.length === 0 && !isRunning && (
        <Empty>
          {isFiltered && next === null ? (
            <p>No message matches.</p>
          ) : (
            !isFiltered && <NoMessages topic={topic} from={query.from} mayWrite={mayWrite} />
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

function NoMessages({ topic, from = 'end', mayWrite }: { topic: string; from: string | undefined; mayWrite: boolean }) {
  if (from !== 'start' && from !== 'end')
    return <p>There are no messages at or after this {from.startsWith('@') ? 'time' : 'offset'}.</p>;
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
  const { status } = useApi(hasFailed ? ['topics', topic, 'filter'] : null, { query: { ...rest } });
  if (status === 'gone' || status === 'forbidden') return null;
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
