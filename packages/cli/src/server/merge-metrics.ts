/**
 * Merges the metrics of a unit's brokers into one page in Prometheus' text format, which allows each family to appear only once.
 */
export interface BrokerPage {
  readonly instance: number;
  /** Null until the cluster has assigned an id. */
  readonly nodeId: number | null;
  readonly restarts: number;
  /** Null if the broker is down or did not respond. Its series are then absent. */
  readonly text: string | null;
}

interface MergedFamily {
  help: string | null;
  type: string | null;
  readonly samples: string[];
}

export function mergeMetrics(pages: readonly BrokerPage[]): string {
  const families = new Map<string, MergedFamily>();
  for (const { nodeId, text } of pages) if (text !== null) addPage(families, text, `broker="${nodeId ?? ''}"`);
  const perBroker = (name: string, valueOf: (page: BrokerPage) => number): string[] =>
    pages.map((page) => `${name}{broker="${page.nodeId ?? ''}",broker_instance="${page.instance}"} ${valueOf(page)}`);
  const parts = [
    '# HELP jackdaw_broker_up Whether the broker process responded to this scrape',
    '# TYPE jackdaw_broker_up gauge',
    ...perBroker('jackdaw_broker_up', ({ text }) => (text === null ? 0 : 1)),
    '# HELP jackdaw_broker_restarts_total Times that the supervisor restarted the broker process',
    '# TYPE jackdaw_broker_restarts_total counter',
    ...perBroker('jackdaw_broker_restarts_total', ({ restarts }) => restarts),
  ];
  for (const { help, type, samples } of families.values()) {
    if (help !== null) parts.push(help);
    if (type !== null) parts.push(type);
    if (samples.length > 0) parts.push(samples.join('\n'));
  }
  return `${parts.join('\n')}\n`;
}

/** A sample belongs to the family of the preceding comment, which keeps a histogram's `_bucket`, `_sum` and `_count` together. */
function addPage(families: Map<string, MergedFamily>, text: string, label: string): void {
  const familyOf = (name: string): MergedFamily => {
    const family = families.get(name) ?? { help: null, type: null, samples: [] };
    families.set(name, family);
    return family;
  };
  let current: MergedFamily | null = null;
  for (const line of text.split('\n')) {
    if (line.startsWith('#')) {
      const [, kind, name] = /^# (HELP|TYPE) (\S+)/.exec(line) ?? [];
      if (name === undefined) continue;
      current = familyOf(name);
      current[kind === 'HELP' ? 'help' : 'type'] ??= line;
    } else if (line !== '') {
      const end = line.search(/[{ ]/);
      const name = line.slice(0, end);
      const rest = line[end] === '{' ? `${line[end + 1] === '}' ? '' : ','}${line.slice(end + 1)}` : `}${line.slice(end)}`;
      (current ?? familyOf(name)).samples.push(`${name}{${label}${rest}`);
    }
  }
}
