// The form for producing one record. It keeps its input, so that a similar record is quick to send.
import { useState } from 'preact/hooks';
import type { NewMessage, ProducedMessage, SubjectDetail } from '../../src/contract.ts';
import { count } from '../format.ts';
import { readData, readHeaders, type Encoding } from '../input.ts';
import { Field, Select, TextArea } from '../parts/fields.tsx';
import { Form } from '../parts/form.tsx';
import { Problem } from '../parts/texts.tsx';
import { useAction } from '../state/action.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';
import { session } from '../state/session.ts';

const encodingChoices = [
  { value: 'text', text: 'Text' },
  { value: 'hex', text: 'Hex' },
  { value: 'base64', text: 'Base64' },
];
const parts = ['Key', 'Value', 'Header'] as const;
const allText: Readonly<Record<(typeof parts)[number], Encoding>> = { Key: 'text', Value: 'text', Header: 'text' };

export function Produce({ topic, partitions }: { topic: string; partitions: number }) {
  const [key, setKey] = useDraft('produce.key', '');
  const [value, setValue] = useDraft('produce.value', '');
  const [headers, setHeaders] = useDraft('produce.headers', '');
  const [partition, setPartition] = useDraft('produce.partition', '');
  const [isTombstone, setIsTombstone] = useDraft('produce.isTombstone', false);
  const [isRaw, setIsRaw] = useDraft('produce.isRaw', false);
  const [message, setMessage] = useDraft('produce.message', '');
  const [written, setWritten] = useState<readonly ProducedMessage[]>([]);
  const action = useAction({ title: 'Produce', unknownOutcome: 'The record may have been written.' });
  const [encodings, setEncodings] = useDraft('produce.encodings', allText);
  const [keySchema, valueSchema] = [useSchemaType(`${topic}-key`), useSchemaType(`${topic}-value`)];
  const hasSchema = keySchema !== null || valueSchema !== null;
  const isProtobuf = (valueSchema === 'PROTOBUF' || valueSchema === 'unknown') && !isRaw && encodings.Value === 'text';
  async function write(): Promise<void> {
    const body: NewMessage = {
      key: key === '' ? null : readData('Key', key, encodings.Key),
      value: isTombstone
        ? null
        : { ...readData('Value', value, encodings.Value), ...(isProtobuf && message !== '' && { message }) },
      isRaw,
      headers: readHeaders(headers).map((header) => {
        const data = readData(`Header ${header.key}`, header.value, encodings.Header);
        return { key: header.key, value: 'text' in data ? data.text : data };
      }),
      ...(partition === '' ? {} : { partition: Number(partition) }),
    };
    const position = await call<ProducedMessage>(['topics', topic, 'messages'], { method: 'POST', body });
    setWritten((before) => [position, ...before].slice(0, 10));
  }
  const choices = [
    { value: '', text: 'By key' },
    ...Array.from({ length: partitions }, (_none, id) => ({ value: String(id), text: String(id) })),
  ];
  return (
    <Form class="produce panel" action={action} ignoresEnter onSubmit={write}>
      <div class="pair">
        <Field label="Key" value={key} onText={setKey} placeholder="none" />
        <Select label="Partition" value={partition} choices={choices} onText={setPartition} />
      </div>
      <TextArea
        label={
          <>
            Value <small>{isTombstone ? '' : kindOf(value)}</small>
          </>
        }
        rows={10}
        disabled={isTombstone}
        value={value}
        onText={setValue}
      />
      <label class="check">
        <input type="checkbox" checked={isTombstone} onChange={(event) => setIsTombstone(event.currentTarget.checked)} />
        Null value (tombstone): deletes the key in a compacted topic
      </label>
      {(hasSchema || isRaw) && (
        <label class="check">
          <input type="checkbox" checked={isRaw} onChange={(event) => setIsRaw(event.currentTarget.checked)} />
          Plain text: do not serialize with the topic's schema
        </label>
      )}
      {isProtobuf && <Field label="Protobuf message" value={message} onText={setMessage} placeholder="the first in the file" />}
      <TextArea
        label="Headers"
        rows={2}
        placeholder="name=value or name: value, one per line"
        value={headers}
        onText={setHeaders}
      />
      <div class="toolbar">
        {parts.map((part) => (
          <Select
            key={part}
            label={`${part} encoding`}
            value={encodings[part]}
            choices={encodingChoices}
            onText={(encoding) => setEncodings({ ...encodings, [part]: encoding })}
          />
        ))}
      </div>
      {action.error !== null && <Problem text={action.error} />}
      <div class="actions">
        <small class="quiet">Ctrl+Enter</small>
        <button type="submit" class="primary" disabled={action.isBusy}>
          Produce
        </button>
      </div>
      <WrittenRecords topic={topic} written={written} />
    </Form>
  );
}

/** Returns the format of a subject's latest schema, null if it has none, or `unknown` if it could not be read. */
function useSchemaType(subject: string): string | null {
  const path = session.value?.hasSchemas === true ? ['subjects', subject] : null;
  const { data } = useApi<{ versions: readonly Pick<SubjectDetail['versions'][number], 'type'>[] }>(path, {
    everyMs: null,
    recover: ({ status }) => ({ versions: status === 404 ? [] : [{ type: 'unknown' }] }),
  });
  return data?.versions[0]?.type ?? null;
}

function WrittenRecords({ topic, written }: { topic: string; written: readonly ProducedMessage[] }) {
  return (
    <ul class="written" aria-live="polite">
      {written.map((position) => (
        <li key={`${position.partition}:${position.offset}`}>
          Produced to partition {position.partition} at{' '}
          <a href={linkTo(['topics', topic, 'messages'], { partition: position.partition, from: String(position.offset) })}>
            offset {count(position.offset)}
          </a>
          {position.valueSchemaId !== undefined && ` with schema ${position.valueSchemaId}`}
        </li>
      ))}
    </ul>
  );
}

function kindOf(value: string): string {
  if (!/^\s*[[{]/.test(value)) return '';
  try {
    JSON.parse(value);
    return 'valid JSON';
  } catch {
    return 'invalid JSON';
  }
}
