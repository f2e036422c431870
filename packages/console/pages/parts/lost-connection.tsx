// The banner shown when the broker that serves this page is unreachable. The page keeps its last data and links to the other
// brokers' consoles.
import { duration } from '../format.ts';
import { openWithDraft } from '../state/draft.ts';
import { hasUnfinishedWork, otherConsoles, thisPageAt } from '../state/failover.ts';
import { lostSince, now } from '../state/live.ts';
import { session } from '../state/session.ts';

/** The length of an outage is shown only once it exceeds this. */
const minReportedOutageMs = 700;

export function LostConnection() {
  const since = lostSince.value;
  if (since === null) return null;
  const lostMs = Math.max(0, now.value - since);
  const others = otherConsoles();
  return (
    <div class="lost" role="status">
      <p>
        <b>Broker {session.value?.nodeId} is not responding</b>
        {lostMs > minReportedOutageMs && ` for ${duration(Math.round(lostMs / 1000) * 1000)}`}. The page shows its last known data
        and will update when the broker is back.
      </p>
      {others.length > 0 && (
        <p>
          Switch to{' '}
          {others.map(({ id, url }, index) => (
            <span key={id}>
              {index > 0 && ' or '}
              <a href={thisPageAt(url)} onClick={keepWork}>
                broker {id}
              </a>
            </span>
          ))}
        </p>
      )}
    </div>
  );
}

function keepWork(event: MouseEvent & { currentTarget: HTMLAnchorElement }): void {
  if (!hasUnfinishedWork()) return;
  event.preventDefault();
  openWithDraft(event.currentTarget.href);
}
