// The form for producing one record. It keeps its input, so that a similar record is quick to send.
import { useState } from 'preact/hooks';
import type { NewMessage, ProducedMessage } from '../../src/contract.ts';
import { count } from '../format.ts';
import { useAction } from '../parts/dialog.tsx';
import { Field, Select } from '../parts/fields.tsx';
import { Problem } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { linkTo } from '../state/route.ts';
import { session } from '../state/session.ts';

export function Produce({ topic, partitions }: { topic: string; partitions: number }) {
  const [key, setKey] = useState('');
  const [value, setValue] = useState('');
  const [headers, setHeaders] = useState('');
  const [partition, setPartition] = useState('');
  const [isTombstone, setIsTombstone] = useState(false);
  const [isRaw, setIsRaw] = useState(false);
  const [message, setMessage] = useState('');
  const [written, setWritten] = useState<readonly ProducedMessage[]>([]);
  const { run, isBusy, error } = useAction();
  async function write(): Promise<void> {
    const body: NewMessage = {
      key: key === '' ? null : { text: key },
      value: isTombstone ? null : { text: value, ...(message === '' || isRaw ? {} : { message }) },
      isRaw,
      headers: headersOf(headers),
      ...(partition === '' ? {} : { partition: Number(partition) }),
    };
    const position = await call<ProducedMessage>(['topics', topic, 'messages'], { method: 'POST', body });
    setWritten((before) => [position, ...before].slice(0, 10));
  }
  const choices = [
    { value: '', text: 'By key' },
    ...Array.from({ length: partitions }, (_none, id) => ({ value: String(id), text: String(id) })),
  ];
  function onKey(event: KeyboardEvent): void {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && !isBusy) void run(write);
  }
  return (
    <form
      class="produce panel"
      onSubmit={(event) => {
        event.preventDefault();
        void run(write);
      }}
    >
      <div class="pair">
        <Field label="Key" value={key} onText={setKey} placeholder="none" />
        <Select label="Partition" value={partition} choices={choices} onText={setPartition} />
      </div>
      <label class="field">
        <span>
          Value <small>{isTombstone ? '' : kindOf(value)}</small>
        </span>
        <textarea
          rows={10}
          spellcheck={false}
          disabled={isTombstone}
          onKeyDown={onKey}
          value={value}
          onInput={(event) => setValue(event.currentTarget.value)}
        />
      </label>
      <label class="check">
        <input type="checkbox" checked={isTombstone} onChange={(event) => setIsTombstone(event.currentTarget.checked)} />
        Null value (tombstone): deletes the key in a compacted topic
      </label>
      {session.value?.hasSchemas === true && (
        <>
          <label class="check">
            <input type="checkbox" checked={isRaw} onChange={(event) => setIsRaw(event.currentTarget.checked)} />
            Plain text: do not serialize with the topic's schema
          </label>
          {!isRaw && <Field label="Protobuf message" value={message} onText={setMessage} placeholder="the first in the file" />}
        </>
      )}
      <HeadersField value={headers} onText={setHeaders} />
      {error !== null && <Problem text={error} />}
      <div class="actions">
        <small class="quiet">Ctrl+Enter</small>
        <button type="submit" class="primary" disabled={isBusy}>
          Produce
        </button>
      </div>
      <WrittenRecords topic={topic} written={written} />
    </form>
  );
}

function HeadersField({ value, onText }: { value: string; onText: (text: string) => void }) {
  return (
    <label class="field">
      <span>Headers</span>
      <textarea
        rows={2}
        spellcheck={false}
        placeholder="name=value, one per line"
        value={value}
        onInput={(event) => onText(event.currentTarget.value)}
      />
    </label>
  );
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

function headersOf(text: string): readonly { key: string; value: string }[] {
  return text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
      const [key = '', value = ''] = line.split(/=(.*)/s);
      return { key: key.trim(), value };
    });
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
