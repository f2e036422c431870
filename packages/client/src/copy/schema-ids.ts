/** Overwrites the schema ids in a batch's records with those of the target's registry. */
import { LruMap } from '@jackdaw/base';
import { readHeaders, type BatchHeader, type RecordCursor } from '@jackdaw/protocol';
import { BatchReader } from '../batch-reader.ts';
import { replaceSchema, schemaFrameOf, schemaKeyOf } from '../schema-frame.ts';
import type { FindSchema, SourceSchema } from './copy-params.ts';

interface Mapping {
  readonly schema: SourceSchema | null;
  /** Undefined until a record has matched the schema. */
  targetId?: number | string;
}

const maxMappings = 10_000;
const parts = ['key', 'value'] as const;

export class SchemaIdMapper {
  readonly #topic: string;
  readonly #findSchema: FindSchema;
  readonly #onKeyChanged: () => void;
  readonly #mappings = new LruMap<string, Mapping>(maxMappings);

  /** `onKeyChanged` is called before the bytes of a key are changed. */
  constructor(topic: string, findSchema: FindSchema, onKeyChanged: () => void) {
    this.#topic = topic;
    this.#findSchema = findSchema;
    this.#onKeyChanged = onKeyChanged;
  }

  /** Rewrites the selected records, and returns whether any of them has changed. */
  async rewrite(header: BatchHeader, records: Uint8Array, selected: readonly boolean[]): Promise<boolean> {
    let isModified = false;
    const reader = new BatchReader(header, records);
    const { cursor } = reader;
    for (let index = 0; reader.next(); index++) {
      if (selected[index] !== true || !mayNameSchema(cursor)) continue;
      const record = { topic: this.#topic, key: cursor.key(), value: cursor.value(), headers: readHeaders(cursor) };
      for (const part of parts) {
        const frame = schemaFrameOf(record, part);
        // Registries never assign id 0, which is what the bytes of a small number look like.
        if (frame === null || (typeof frame.schema === 'number' && frame.schema <= 0)) continue;
        const key = schemaKeyOf(frame);
        let mapping = this.#mappings.get(key);
        if (mapping === undefined) this.#mappings.set(key, (mapping = { schema: await this.#findSchema(frame) }));
        if (mapping.targetId === frame.schema || mapping.schema?.matches(frame) !== true) continue;
        mapping.targetId ??= await mapping.schema.register();
        if (mapping.targetId === frame.schema) continue;
        if (part === 'key' && frame.headerIndexes === null) this.#onKeyChanged();
        replaceSchema(record, frame, mapping.targetId);
        isModified = true;
      }
    }
    return isModified;
  }
}

function mayNameSchema({ bytes, keyLength, keyPosition, valueLength, valuePosition, headersCount }: RecordCursor): boolean {
  return headersCount > 0 || (keyLength > 0 && bytes[keyPosition] === 0) || (valueLength > 0 && bytes[valuePosition] === 0);
}
