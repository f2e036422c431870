// Names damaged partitions, backup problems, stuck and slow groups, queues without workers and topics with new dead letters. The
// panel is hidden while there are none.
import type { Attention as AttentionData, DeadLetterSummary, StalledGroup } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { seconds } from '../parts/lag.tsx';
import { Badge, Name, Prose, When } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { linkTo, route } from '../state/route.ts';
import { unreadLink } from '../views/unread-records.tsx';

/** The interval at which coordinators measure lag. */
const refreshMs = 10_000;
const maxTopics = 5;

export function Attention() {
  const query = { stuckAfterMs: route.value.query.get('stuckAfterMs') };
  const { data } = useApi<AttentionData>(['attention'], { query, everyMs: refreshMs });
  if (data === null) return null;
  const {
    stalledGroups: groups,
    deadLetters,
    uncheckedTopics,
    queuesWithoutWorkers: queues = [],
    backupProblems = [],
    damagedPartitions = [],
  } = data;
  const others = deadLetters.length + uncheckedTopics + queues.length + backupProblems.length + damagedPartitions.length;
  if (groups?.total === 0 && others === 0) return null;
  const moreGroups = groups === null ? 0 : groups.total - groups.items.length;
  const shownQueues = queues.slice(0, maxTopics);
  const moreTopics = deadLetters.slice(maxTopics);
  return (
    <section class="panel attention" aria-label="Needs attention">
      <header>
        <h2>Needs attention</h2>
      </header>
      <ul>
        {damagedPartitions.map(({ brokerId, names }) => (
          <li key={brokerId}>
            <Badge tone="bad">damaged data</Badge>
            <p>
              Broker {brokerId} has damaged data in <Name text={names.join(', ')} />
            </p>
          </li>
        ))}
        {backupProblems.map((problem) => (
          <li key={problem}>
            <Badge tone="bad">backup</Badge>
            <p>
              <Prose text={problem} />
            </p>
            <a class="button small" href={linkTo(['backup'])}>
              Show backup
            </a>
          </li>
        ))}
        {groups?.items.map(
          (group) => !shownQueues.some(({ name }) => name === group.id) && <GroupItem key={group.id} group={group} />,
        )}
        {moreGroups > 0 && (
          <li>
            <a href={linkTo(['groups'], { sort: 'lagSeconds', descending: 1 })}>
              {plural(moreGroups, 'more group')} with a stalled partition
            </a>
          </li>
        )}
        {groups === null && <li class="quiet">Stuck groups are unknown: a coordinator did not respond.</li>}
        {shownQueues.map(({ name, waiting }) => (
          <li key={name}>
            <Badge tone="warn">no workers</Badge>
            <p>
              Queue{' '}
              <a href={linkTo(['queues', name])}>
                <Name text={name} />
              </a>{' '}
              has {plural(waiting, 'waiting job')}
            </p>
          </li>
        ))}
        {queues.length > maxTopics && (
          <li>
            <a href={linkTo(['queues'])}>{plural(queues.length - maxTopics, 'more queue')} without workers</a>
          </li>
        )}
        {deadLetters.slice(0, maxTopics).map((summary) => (
          <DeadLetterItem key={summary.topic} summary={summary} />
        ))}
        {moreTopics.length > 0 && (
          <li>
            <span class="quiet">Older dead letters:</span>
            {moreTopics.map(({ topic }) => (
              <a key={topic} href={linkTo(['topics', topic, 'dead-letters'])}>
                <Name text={topic} />
              </a>
            ))}
          </li>
        )}
        {uncheckedTopics > 0 && <li class="quiet">{plural(uncheckedTopics, 'more dead-letter topic')} not checked.</li>}
      </ul>
    </section>
  );
}

function GroupItem({ group }: { group: StalledGroup }) {
  const { id, isShare, hasMembers, lag, partitions, stalledPartitions } = group;
  const isSlow = group.isSlow === true;
  return (
    <li>
      <Badge tone={hasMembers && !isSlow ? 'bad' : 'warn'}>{isSlow ? 'slow' : hasMembers ? 'stuck' : 'stopped'}</Badge>
      <p>
        <a href={linkTo(['groups', id])}>
          <Name text={id} />
        </a>{' '}
        {stallText(group)}
        {lag !== null && <span class="quiet"> · {plural(lag, 'record')} behind</span>}
      </p>
      {!isShare &&
        partitions.map(({ topic, partition }) => (
          <a key={`${topic}-${partition}`} class="button small" href={unreadLink(id, topic, partition)}>
            Next record in {topic}-{partition}
          </a>
        ))}
      {!isShare && stalledPartitions > partitions.length && (
        <a href={linkTo(['groups', id])}>and {count(stalledPartitions - partitions.length)} more</a>
      )}
    </li>
  );
}

function stallText({ hasMembers, isSlow, stalledSeconds, stalledPartitions }: StalledGroup): string {
  const time = seconds(stalledSeconds ?? 0);
  if (isSlow === true) return `is making progress, but a partition has waited ${time} for its turn`;
  if (!hasMembers) return `has no members, and has made no progress for ${time}`;
  return `has made no progress in ${plural(Math.max(1, stalledPartitions), 'partition')} for ${time}`;
}

function DeadLetterItem({ summary: { topic, count: total, newestAt, queue } }: { summary: DeadLetterSummary }) {
  const href = queue === undefined ? linkTo(['topics', topic, 'dead-letters']) : linkTo(['queues', queue], { state: 'dead' });
  return (
    <li>
      <Badge tone="warn">dead letters</Badge>
      <p>
        <Name text={topic} /> has {total === null ? 'an unknown number of dead letters' : plural(total, 'dead letter')} to redrive
        or discard
        {newestAt !== null && (
          <span class="quiet">
            {' '}
            · newest <When at={newestAt} />
          </span>
        )}
      </p>
      <a class="button small" href={href} aria-label={`Show dead letters of ${topic}`}>
        Show dead letters
      </a>
    </li>
  );
}
