// The Brokers page, which shows more columns than the overview.
import { Problem } from '../parts/texts.tsx';
import { BrokerTable } from '../parts/broker-table.tsx';
import { useApi } from '../state/query.ts';
import type { BrokerRow } from '../../src/contract.ts';
import { overview } from '../state/live.ts';

export function Brokers() {
  // This request only fills the table until the event stream delivers the brokers.
  const { data, error } = useApi<{ brokers: readonly BrokerRow[] }>(['brokers']);
  const brokers = overview.value?.brokers ?? data?.brokers ?? null;
  return (
    <>
      <header class="head">
        <h1>Brokers</h1>
      </header>
      {brokers === null && error !== null ? <Problem text={error} /> : <BrokerTable brokers={brokers} isFull />}
    </>
  );
}
