// Points from a group that lags to the open transactions at which its read_committed consumers wait.
import type { BlockingTransactions as BlockingData } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';
import { Name, When } from './texts.tsx';

const maxListed = 5;

export function BlockingTransactions({ groupId }: { groupId: string }) {
  const transactions = useApi<BlockingData>(['groups', groupId, 'transactions']).data?.transactions ?? [];
  if (transactions.length === 0) return null;
  return (
    <div class="note warn" role="status">
      Consumers with isolation.level=read_committed wait for an open transaction in:
      <ul>
        {transactions.slice(0, maxListed).map(({ topic, partition, offset, transactionalId: id, startedAt }) => (
          <li key={`${topic}-${partition}`}>
            <Name text={`${topic}-${partition}`} /> at offset {count(offset)}:{' '}
            {id === null ? (
              'its transactional id is unknown, or you may not describe it'
            ) : (
              <a href={linkTo(['transactions'], { search: id })}>
                <Name text={id} />
              </a>
            )}
            {startedAt !== null && (
              <>
                , started <When at={startedAt} />
              </>
            )}
          </li>
        ))}
        {transactions.length > maxListed && <li>and {plural(transactions.length - maxListed, 'more partition')}</li>}
      </ul>
    </div>
  );
}
