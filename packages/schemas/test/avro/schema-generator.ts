/**
 * Generates random Avro schemas as JSON text, and realistic changes to them. Most schemas are valid, and about half of the
 * changes are compatible. The output is deterministic for a given seed.
 */
import { Prng } from '@jackdaw/base';

type Node = string | number | boolean | null | Node[] | { [name: string]: Node };
type NodeObject = { [name: string]: Node };

const primitives = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];
const typeNames = ['A', 'B', 'C', 'D', 'record'];
const spaces = ['', 'x', 'x.y'];
const fieldNames = ['a', 'b', 'c', 'd', 'e'];
const symbols = ['ONE', 'TWO', 'THREE', 'FOUR'];
const logicalTypes: readonly NodeObject[] = [
  { type: 'int', logicalType: 'date' },
  { type: 'long', 'connect.version': 1, logicalType: 'timestamp-millis', 'connect.name': 'Timestamp' },
  { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 },
  { type: 'string', logicalType: 'uuid' },
  { type: 'string', 'avro.java.string': 'String' },
];

export class SchemaGenerator {
  readonly #random: Prng;
  /** The names defined so far in the schema being generated. */
  #defined: string[] = [];
  #room = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
  }

  schema(): string {
    return JSON.stringify(this.#root());
  }

  /** Returns two schemas, of which the second is usually a modified copy of the first. */
  pair(): readonly [string, string] {
    const first = this.#root();
    if (this.#random.chance(0.1)) return [JSON.stringify(first), this.schema()];
    const second = structuredClone(first);
    const holder = { root: second };
    for (let changes = this.#random.below(4); changes >= 0; changes--) this.#change(holder);
    return [JSON.stringify(first), JSON.stringify(holder.root)];
  }

  #root(): Node {
    this.#defined = [];
    this.#room = 3 + this.#random.below(12);
    return this.#random.chance(0.8) ? this.#record() : this.#type();
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)] as T;
  }

  #type(isInUnion = false): Node {
    const random = this.#random;
    if (this.#room-- <= 0 || random.chance(0.35)) return this.#pick(primitives);
    const dice = random.below(isInUnion ? 10 : 13);
    if (dice < 3) return this.#record();
    if (dice === 3) return this.#enum();
    if (dice === 4) return this.#named('fixed', { size: this.#pick([4, 12, 16]) });
    if (dice === 5) return { type: 'array', items: this.#type(), ...this.#extras() };
    if (dice === 6) return { type: 'map', values: this.#type(), ...this.#extras() };
    if (dice < 9) return random.chance(0.9) && this.#defined.length > 0 ? this.#pick(this.#defined) : this.#pick(typeNames);
    if (dice === 9) return structuredClone(this.#pick(logicalTypes));
    return this.#union();
  }

  #union(): Node {
    const branches = Array.from({ length: 1 + this.#random.below(3) }, () => this.#type(true));
    if (this.#random.chance(0.6)) branches.splice(this.#random.below(2) * branches.length, 0, 'null');
    const names = branches.map((branch) => (typeof branch === 'string' ? branch : ((branch as NodeObject)['type'] as string)));
    return this.#random.chance(0.03)
      ? branches
      : branches.filter((branch, at) => typeof branch !== 'string' || names.indexOf(branch) === at);
  }

  #named(type: string, parts: NodeObject): NodeObject {
    const free = typeNames.filter((name) => !this.#defined.some((defined) => defined.endsWith(name)));
    const name = this.#random.chance(0.05) || free.length === 0 ? this.#pick(typeNames) : this.#pick(free);
    const space = this.#random.chance(0.3) ? this.#pick(spaces) : null;
    const isFull = space !== null && space !== '' && this.#random.chance(0.5);
    this.#defined.push(space === null || space === '' ? name : `${space}.${name}`);
    return {
      type,
      ...(isFull ? { name: `${space}.${name}` } : space === null ? { name } : { namespace: space, name }),
      ...parts,
      ...(this.#random.chance(0.2) ? { aliases: [this.#pick([...typeNames, 'x.A', 'x.y.B', '.A'])] } : {}),
      ...(this.#random.chance(0.1) ? { doc: this.#pick(['', 'a "text"\n\u0001 é']) } : {}),
      ...this.#extras(),
    };
  }

  #enum(): NodeObject {
    const some = symbols.filter(() => this.#random.chance(0.6));
    const isDefault = this.#random.chance(0.4);
    return this.#named('enum', {
      symbols: some,
      ...(isDefault ? { default: this.#pick(some.length > 0 ? some : symbols) } : {}),
    });
  }

  /** Generates a record. Its name is defined first, so that its fields can refer to it. */
  #record(): NodeObject {
    const record = this.#named(this.#random.chance(0.03) ? 'error' : 'record', { fields: [] });
    const names = fieldNames.filter(() => this.#random.chance(0.5));
    record['fields'] = names.map((name) => this.#field(name));
    return record;
  }

  #field(name: string): Node {
    const random = this.#random;
    const type = this.#type();
    const field: NodeObject = { name, type };
    if (random.chance(0.4))
      field['default'] = random.chance(0.95) ? this.#valueOf(type) : this.#pick([null, 1, 'ONE', {}, [], 'NaN', '-1.5']);
    if (random.chance(0.15)) field['aliases'] = [this.#pick(fieldNames)];
    if (random.chance(0.05)) field['order'] = this.#pick(['ascending', 'descending', 'ignore', 'Ignore']);
    if (random.chance(0.05)) field['doc'] = '';
    return { ...field, ...this.#extras() };
  }

  #extras(): NodeObject {
    return this.#random.chance(0.05) ? { zone: { b: [1, 1.5], a: null }, rank: 1e-7, access: true } : {};
  }

  #valueOf(type: Node): Node {
    if (Array.isArray(type)) return type.length === 0 ? null : this.#valueOf(this.#pick(type));
    if (typeof type === 'object' && type !== null) {
      if (type['type'] === 'enum') return 'ONE';
      if (type['type'] === 'array') return this.#random.chance(0.5) ? [] : [this.#valueOf(type['items'] ?? null)];
      if (type['type'] === 'map') return this.#random.chance(0.5) ? {} : { 2: this.#valueOf(type['values'] ?? null) };
      if (type['type'] !== 'record') return this.#valueOf(type['type'] ?? null);
      const fields = (type['fields'] as NodeObject[]).filter((field) => !('default' in field) || this.#random.chance(0.5));
      return Object.fromEntries(fields.map((field) => [field['name'] as string, this.#valueOf(field['type'] ?? null)]));
    }
    if (type === 'null') return null;
    if (type === 'boolean') return this.#random.chance(0.5);
    if (type === 'int' || type === 'long') return this.#pick(this.#random.chance(0.05) ? [2 ** 31, 1.5] : [0, -1, 2 ** 31 - 1]);
    if (type === 'float' || type === 'double') return this.#pick([0, 0.1, 1.5e-7, 12345678.9, 1e21]);
    return this.#pick(['', 'ÿ', 'ONE']);
  }

  /** Applies one random change to a property anywhere in the schema. */
  #change(holder: NodeObject): void {
    const targets: { readonly node: NodeObject; readonly name: string }[] = [];
    collect(holder, targets);
    const { node, name } = this.#pick(targets);
    const value = node[name];
    if (name === 'fields' || name === 'symbols') this.#changeList(name, value as Node[]);
    else if (name === 'name') this.#rename(node, value as string);
    else if (name === 'aliases') node[name] = this.#random.chance(0.5) ? [] : [this.#pick(fieldNames)];
    else if (name === 'size') node[name] = this.#pick([4, 12, 16]);
    else if (name === 'default') delete node[name];
    else if (name === 'namespace') node[name] = this.#pick(spaces);
    else if (typeof value === 'string') node[name] = this.#otherType(value, node);
    else if (Array.isArray(value))
      node[name] = this.#random.chance(0.5) ? value.toReversed() : [...value, this.#pick(primitives)];
    else if (this.#random.chance(0.3)) node[name] = ['null', value as Node];
  }

  #rename(node: NodeObject, name: string): void {
    node['name'] = this.#pick('type' in node && /^[a-e]$/.test(name) ? fieldNames : typeNames);
    if (this.#random.chance(0.7)) node['aliases'] = [this.#random.chance(0.2) ? `.${name}` : name];
  }

  #otherType(type: string, node: NodeObject): Node {
    if (!primitives.includes(type) || 'logicalType' in node) return type;
    if (this.#random.chance(0.3)) return 'fields' in node ? type : this.#pick(primitives);
    const wider = { int: 'long', long: 'double', float: 'double', string: 'bytes', bytes: 'string' }[type] ?? type;
    return this.#random.chance(0.5) ? wider : ['null', type];
  }

  #changeList(name: 'fields' | 'symbols', list: Node[]): void {
    if (this.#random.chance(0.5) && list.length > 0) list.splice(this.#random.below(list.length), 1);
    else if (name === 'symbols') list.push(this.#pick(symbols.filter((symbol) => !list.includes(symbol)).concat('FIVE')));
    else {
      const free = fieldNames.filter((word) => !list.some((field) => (field as NodeObject)['name'] === word));
      this.#room = 2;
      if (free.length > 0) list.splice(this.#random.below(list.length + 1), 0, this.#field(this.#pick(free)));
    }
  }
}

function collect(node: Node, targets: { node: NodeObject; name: string }[]): void {
  if (typeof node !== 'object' || node === null) return;
  if (Array.isArray(node)) {
    for (const item of node) collect(item, targets);
    return;
  }
  for (const [name, value] of Object.entries(node)) {
    if (['doc', 'logicalType', 'zone', 'order', 'rank', 'access', 'precision', 'scale'].includes(name)) continue;
    targets.push({ node, name });
    if (name !== 'default') collect(value, targets);
  }
}
