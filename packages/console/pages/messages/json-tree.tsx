// A collapsible JSON tree. Long lists are rendered incrementally, so that a 1 MB record does not freeze the page.
import { useState } from 'preact/hooks';
import { plural, visible } from '../format.ts';
import type { Json, NumberText } from '../json-text.ts';

const firstChildren = 100;
const openDepth = 2;

export function JsonTree({ value, name, depth = 0 }: { value: Json; name?: string; depth?: number }) {
  const label = name === undefined ? null : <span class="json-key">{visible(name)}: </span>;
  if (!isBranch(value)) {
    return (
      <div class="json-leaf">
        {label}
        <Leaf value={value} />
      </div>
    );
  }
  return <Branch value={value} label={label} depth={depth} />;
}

type BranchValue = readonly Json[] | ReadonlyMap<string, Json>;

function isBranch(value: Json): value is BranchValue {
  return Array.isArray(value) || value instanceof Map;
}

function Branch({ value, label, depth }: { value: BranchValue; label: preact.ComponentChild; depth: number }) {
  const entries: readonly (readonly [string, Json])[] =
    value instanceof Map ? [...value] : [...(value as readonly Json[]).entries()].map(([index, one]) => [String(index), one]);
  const [isOpen, setIsOpen] = useState(depth < openDepth && entries.length <= firstChildren);
  const [limit, setLimit] = useState(firstChildren);
  const isList = !(value instanceof Map);
  if (entries.length === 0) {
    return (
      <div class="json-leaf">
        {label}
        {isList ? '[]' : '{}'}
      </div>
    );
  }
  return (
    <details open={isOpen} onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>
        {label}
        <span class="quiet">{isList ? `[${plural(entries.length, 'item')}]` : `{${plural(entries.length, 'key')}}`}</span>
      </summary>
      {isOpen && entries.slice(0, limit).map(([key, one]) => <JsonTree key={key} name={key} value={one} depth={depth + 1} />)}
      {isOpen && entries.length > limit && (
        <button type="button" class="link" onClick={() => setLimit(limit * 10)}>
          {entries.length - limit} more
        </button>
      )}
    </details>
  );
}

function Leaf({ value }: { value: string | boolean | null | NumberText }) {
  if (typeof value === 'string') return <span class="json-text">"{visible(value)}"</span>;
  return <span class="json-word">{typeof value === 'object' && value !== null ? value.digits : String(value)}</span>;
}
