// The cluster's events, newest first. A failover is shown as one incident, with its duration as the headline and its events
// listed below.
import { useState } from 'preact/hooks';
import type { TimelineEvent, TimelineKind } from '../../src/contract.ts';
import { duration, exactTime, visibleLine } from '../format.ts';
import { Command, When } from '../parts/texts.tsx';
import { devCommand } from '../state/command.ts';
import { overview, timeline } from '../state/live.ts';
import { session } from '../state/session.ts';
import { foldQueues, type Entry } from './fold-queues.ts';
import { incidentsOf } from './incidents.ts';

const tones: Readonly<Record<TimelineKind, string>> = {
  'broker-fenced': 'bad',
  'broker-unfenced': 'good',
  'broker-registered': 'good',
  'broker-removed': 'quiet',
  'broker-sidelined': 'bad',
  'broker-readmitted': 'good',
  'controller-lost': 'bad',
  'controller-elected': 'accent',
  'leaders-moved': 'accent',
  'isr-shrunk': 'warn',
  'isr-restored': 'good',
  'partitions-offline': 'bad',
  'partitions-online': 'good',
  'topic-created': 'quiet',
  'topic-deleted': 'quiet',
  'moves-begun': 'quiet',
  'moves-done': 'quiet',
  'config-changed': 'quiet',
  'rights-changed': 'quiet',
  'users-changed': 'quiet',
  'quotas-changed': 'quiet',
};
const firstIncidents = 12;

export function Timeline() {
  const [limit, setLimit] = useState(firstIncidents);
  const incidents = foldQueues(incidentsOf(timeline.value));
  return (
    <section class="panel timeline" aria-label="Timeline">
      <header>
        <h2>Timeline</h2>
      </header>
      {incidents.length === 0 && <NothingYet />}
      <ol class="incidents">
        {incidents.slice(0, limit).map((incident) => (
          <li key={incident.id} class={incident.isFailover ? 'failover' : ''}>
            <IncidentCard incident={incident} />
          </li>
        ))}
      </ol>
      {incidents.length > limit && (
        <button type="button" onClick={() => setLimit(limit + 50)}>
          Older events
        </button>
      )}
    </section>
  );
}

function IncidentCard({ incident }: { incident: Entry }) {
  const [isOpen, setIsOpen] = useState(false);
  const { main, leadersMs } = incident;
  const [first] = incident.events;
  if (first === undefined || main === undefined) return null;
  const isTimeUnknown = incident.events.some((event) => event.isTimeUnknown);
  const hasLostConnection = first.sinceMs > 0 && !isTimeUnknown;
  // The fault began at an unknown time before the verdict, so a duration would understate the interruption.
  const isSidelining = incident.events.some(({ kind }) => kind === 'broker-sidelined');
  return (
    <article>
      <h3>
        <i class={`dot ${tones[main.kind]}`} />
        {incident.title === undefined ? (
          <span>{sentence(main.text)}</span>
        ) : (
          <button type="button" class="link" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
            {sentence(incident.title)}
          </button>
        )}
        <When at={incident.at} />
      </h3>
      {isTimeUnknown && <p class="quiet">The durations are unknown, because this broker learned of the incident late.</p>}
      {incident.isFailover && !isSidelining && !isTimeUnknown && leadersMs !== null && leadersMs > 0 && (
        <p class="headline">
          <strong>{duration(leadersMs)}</strong> from {hasLostConnection ? 'the lost connection' : 'detection'} until all affected
          partitions had a leader
        </p>
      )}
      {incident.events.length > 1 && (incident.title === undefined || isOpen) && (
        <ol class="events">
          {hasLostConnection && <LostConnection />}
          {incident.events.map((event) => (
            <Event
              key={event.id}
              isTimed={!isTimeUnknown}
              event={incident.title === undefined ? event : { ...event, sinceMs: event.at - first.at }}
            />
          ))}
        </ol>
      )}
    </article>
  );
}

/**
 * Marks when the broker that recorded the incident lost its connection to the failed one. A killed process closes its connections
 * at once, so this is the time of a crash. Two brokers are connected only if at least one of them is a voter.
 */
function LostConnection() {
  return (
    <li>
      <span class="since">0 ms</span>
      <i class="dot" />
      <span class="quiet">connection lost</span>
    </li>
  );
}

function Event({ event, isTimed }: { event: TimelineEvent; isTimed: boolean }) {
  return (
    <li title={exactTime(event.at)}>
      <span class="since">{!isTimed ? '–' : event.sinceMs === 0 ? '0 ms' : `+${duration(event.sinceMs)}`}</span>
      <i class={`dot ${tones[event.kind]}`} />
      <span>
        {visibleLine(event.text)}
        {isTimed && event.kind === 'leaders-moved' && event.lastMs > event.sinceMs && `, the last at +${duration(event.lastMs)}`}
      </span>
    </li>
  );
}

function sentence(text: string): string {
  const shown = visibleLine(text);
  return shown.charAt(0).toUpperCase() + shown.slice(1);
}

function NothingYet() {
  // Do not suggest killing the broker that serves this page.
  const others = overview.value?.brokers.filter(({ id, state }) => state === 'online' && id !== session.value?.nodeId) ?? [];
  const last = others.at(-1);
  const command = last === undefined ? null : devCommand(`kill ${last.id}`);
  return (
    <div class="empty">
      <p>No events yet. {command !== null && 'Stop a broker to watch a failover:'}</p>
      {command !== null && <Command text={command} />}
    </div>
  );
}
