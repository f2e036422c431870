// The Brokers page, which shows more columns than the overview.
import { BrokerTable } from '../parts/broker-table.tsx';
import { useApi } from '../state/query.ts';
import type { BrokerRow } from '../../src/contract.ts';
import { overview } from '../state/live.ts';

export function Brokers() {
  return (
    <>
      <header class="head">
        <h1>Brokers</h1>
      </header>
      <BrokerTable brokers={useBrokers()} isFull />
    </>
  );
}

/** Returns the brokers from the event stream. Until it delivers them, a request does, or reports why the user gets none. */
export function useBrokers(): readonly BrokerRow[] | null {
  const { data } = useApi<{ brokers: readonly BrokerRow[] }>(overview.value === null ? ['brokers'] : null);
  return overview.value?.brokers ?? data?.brokers ?? null;
}
