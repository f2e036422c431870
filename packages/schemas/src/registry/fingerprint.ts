/**
 * Hashes the names in a schema's text, without parsing it. Different spellings of one schema have the same fingerprint, so a
 * lookup has to parse only the few stored schemas that share the request's. Equal fingerprints prove nothing.
 */

/** Matches a comment, a string, a word (including the `.part` of a custom option), or a symbol. */
const protobufToken =
  /\/\/[^\n]*|\/\*[^]*?(?:\*\/|$)|"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|'[^'\\\n]*(?:\\.[^'\\\n]*)*'?|[\w.]+|[^\s;-]/g;

/** The first group of each pattern captures a name. All patterns run in linear time, even on malformed text. */
const namePatterns: ReadonlyMap<string, RegExp> = new Map([
  ['AVRO', /"name"\s*:\s*"([^"\\]*(?:\\.[^"\\]*)*)"/g],
  ['JSON', /"([^"\\]*(?:\\.[^"\\]*)*)"?/g],
]);

/**
 * Names that the fingerprint ignores, because only some spellings of the same .proto file yield them: a map entry's `key` and
 * `value`, and `default`, whose value may be written as `0.5` or `.5`.
 */
const optionalProtobufNames: ReadonlySet<string> = new Set(['key', 'value', 'default']);

const validString = /^(?:[ !#-[\]-\uffff]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*$/;
/** Fingerprints are computed on the event loop, so a text with more tokens gets `unknownFingerprint`. */
const maxTokens = 30_000;
const unknownFingerprint = -1;

export function fingerprintOf({ type, text }: { readonly type: string; readonly text: string }): number {
  const names = new Set<string>();
  let tokens = 0;
  for (const name of type === 'PROTOBUF' ? protobufNames(text) : jsonNames(type, text)) {
    if (++tokens > maxTokens) return unknownFingerprint;
    if (name === undefined || (type === 'PROTOBUF' && optionalProtobufNames.has(name))) continue;
    const plain = name.includes('\\') ? unescaped(name) : name;
    // An Avro name may or may not include its namespace.
    names.add(type === 'AVRO' ? plain.slice(plain.lastIndexOf('.') + 1) : plain);
  }
  // A sum does not depend on the order. It is kept to 30 bits, which V8 stores without allocating.
  let sum = 0;
  for (const name of names) sum = (sum + fnv1a(name)) & 0x3f_ff_ff_ff;
  return sum;
}

/** Yields once for each token: a name, or undefined. */
function* jsonNames(type: string, text: string): Generator<string | undefined> {
  const pattern = namePatterns.get(type);
  if (pattern !== undefined) for (const [, name] of text.matchAll(pattern)) yield name;
}

/** Yields once for each token: the name of a field or an enum value if the token is its number, or else undefined. */
function* protobufNames(text: string): Generator<string | undefined> {
  let [name, operator] = ['', ''];
  for (const [token] of text.matchAll(protobufToken)) {
    yield operator === '=' && /^\d/.test(token) && /^\w+$/.test(name) ? name : undefined;
    if (!token.startsWith('/')) [name, operator] = [operator, token];
  }
}

/** Whether two texts with these fingerprints can be spellings of one schema. */
export function mayBeSame(a: number, b: number): boolean {
  return a === b || a === unknownFingerprint || b === unknownFingerprint;
}

/** Decodes the inside of a JSON string, or returns it unchanged if it has an invalid escape. */
function unescaped(name: string): string {
  return validString.test(name) ? (JSON.parse(`"${name}"`) as string) : name;
}

function fnv1a(text: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01_00_01_93);
  // Mix in the high bits, so that similar names do not give equal sums.
  return Math.imul(hash ^ (hash >>> 15), 0x2c_1b_3c_6d) >>> 2;
}
