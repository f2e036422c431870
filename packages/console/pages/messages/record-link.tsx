// A link to a record's position. It opens a new tab, so that the search or the report that has the link is not lost.
import type { Message } from '../../src/contract.ts';
import { linkTo } from '../state/route.ts';
import { keyOfMessage } from './content.ts';

export function RecordLink({ topic, record }: { topic: string; record: Pick<Message, 'partition' | 'offset'> }) {
  return (
    <a class="record-link" href={linkTo(['topics', topic], { partition: record.partition, from: record.offset })} target="_blank">
      {keyOfMessage(record)}
    </a>
  );
}
