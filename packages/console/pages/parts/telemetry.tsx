// The parts that the list of clients and a client's page share: telemetry states, reported values, and notes on missing data.
import type { ClientCoverage, TelemetryState } from '../../src/contract.ts';
import { count, duration, plural } from '../format.ts';
import { clusterCommand } from '../state/command.ts';
import { Badge, Command, type Tone } from './texts.tsx';

export const telemetryTexts: Readonly<Record<TelemetryState, { title: string; tone: Tone; explanation: string }>> = {
  none: { title: 'none', tone: 'quiet', explanation: 'The client has not asked for a subscription.' },
  'not-offered': {
    title: 'not offered',
    tone: 'quiet',
    explanation: 'The client connected before the first subscription existed. Restart it to get its metrics.',
  },
  'not-subscribed': { title: 'not subscribed', tone: 'quiet', explanation: 'No subscription requests metrics from this client.' },
  excluded: {
    title: 'excluded',
    tone: 'warn',
    explanation: 'A subscription can crash librdkafka 2.5.0, so it gets none. Upgrade the client.',
  },
  waiting: { title: 'waiting', tone: 'accent', explanation: 'The client has a subscription, but has not pushed recently.' },
  reporting: { title: 'reporting', tone: 'good', explanation: 'The client pushes its metrics.' },
  'over-limit': { title: 'over limit', tone: 'warn', explanation: "The client's user has too many instances on one broker." },
  rejected: { title: 'rejected', tone: 'bad', explanation: "A broker rejected the client's last push." },
};

export function TelemetryBadge({ telemetry }: { telemetry: TelemetryState }) {
  const { title, tone, explanation } = telemetryTexts[telemetry];
  return (
    <span title={explanation}>
      <Badge tone={tone}>{title}</Badge>
    </span>
  );
}

export function NotReported() {
  return (
    <span class="quiet" title="Not reported by the client">
      –
    </span>
  );
}

export function Latency({ ms }: { ms: number | null }) {
  return ms === null ? <NotReported /> : <>{duration(ms)}</>;
}

export function Failures({ value }: { value: number | null }) {
  return value === null ? <NotReported /> : <span class={value > 0 ? 'text-warn' : undefined}>{count(value)}</span>;
}

export function CoverageNotes({ coverage }: { coverage: ClientCoverage }) {
  const { unreachableBrokers, omittedConnections } = coverage;
  const warnings = [
    unreachableBrokers.length > 0 &&
      `No response from ${brokersText(unreachableBrokers)}. Connections and metrics there are not shown.`,
    omittedConnections > 0 && `There are too many clients, so the list omits ${plural(omittedConnections, 'connection')}.`,
  ].filter((warning) => warning !== false);
  return (
    <div class="client-notes">
      {warnings.map((warning) => (
        <p key={warning} class="note warn" role="status">
          {warning}
        </p>
      ))}
      {coverage.isOwnOnly && (
        <p class="quiet">Only your own user's clients are shown. The others need DESCRIBE on the cluster.</p>
      )}
      {!coverage.hasSubscriptions && (
        <>
          <p class="quiet">Clients report their latency, retries and errors once a subscription exists:</p>
          <Command text={clusterCommand('client subscribe')} />
        </>
      )}
    </div>
  );
}

export function brokersText(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(', ')}`;
}
