// Shows warnings about a search filter that is valid but probably not what the user meant, such as a time in seconds.
import type { FilterWarnings, MessageQuery } from '../../src/contract.ts';
import { visibleLine } from '../format.ts';
import { useApi } from '../state/query.ts';
import { hasFilter } from './search.ts';

export function FilterWarningsNote({ topic, query }: { topic: string; query: MessageQuery }) {
  const isChecked = hasFilter(query) || query.from?.startsWith('@') === true;
  const path = isChecked ? ['topics', topic, 'filter'] : null;
  const { data } = useApi<FilterWarnings | undefined>(path, { query: { ...query }, everyMs: null });
  const warnings = data?.warnings ?? [];
  return (
    <>
      {warnings.map((warning) => (
        <p key={warning} class="note warn">
          Warning: {visibleLine(warning)}
        </p>
      ))}
    </>
  );
}
