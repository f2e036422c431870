/**
 * Parses JAAS configuration, both inline (`sasl.jaas.config`) and in files with named sections (`KafkaServer { … };`). The
 * login module classes are never loaded.
 */
import { encodingProblem, withoutComments } from './text-file.ts';

export interface LoginModule {
  /** The Java class name, whose last component identifies the SASL mechanism. */
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

/** A JAAS syntax error. The message never quotes the input, which may contain passwords. */
export class JaasError extends Error {
  override readonly name = 'JaasError';
}

const flags: ReadonlySet<string> = new Set(['required', 'requisite', 'sufficient', 'optional']);

/** Parses a `sasl.jaas.config` value, such as `org.…PlainLoginModule required username="a" password="b";`. */
export function parseJaasLine(text: string): LoginModule {
  const tokens = new Tokens(text);
  const modules: LoginModule[] = [];
  while (!tokens.isAtEnd) modules.push(moduleOf(tokens));
  const [module] = modules;
  if (module === undefined) throw new JaasError('no login module is specified');
  if (modules.length > 1) throw new JaasError(`expected one login module, but found ${modules.length}`);
  return module;
}

/** Parses a JAAS file and returns the login modules of each named section. */
export function parseJaasFile(text: string): Map<string, readonly LoginModule[]> {
  const problem = encodingProblem(withoutComments(text));
  if (problem !== null) throw new JaasError(problem);
  const tokens = new Tokens(text);
  const contexts = new Map<string, readonly LoginModule[]>();
  while (!tokens.isAtEnd) {
    const name = tokens.word('the name of a context');
    tokens.expect('{');
    const modules: LoginModule[] = [];
    while (!tokens.skip('}')) modules.push(moduleOf(tokens));
    tokens.expect(';');
    contexts.set(name, modules);
  }
  return contexts;
}

/** Returns the path of the JAAS file that JVM options name, such as those in KAFKA_OPTS. */
export function jaasFileIn(jvmOptions: string): string | undefined {
  const match = /-Djava\.security\.auth\.login\.config==?(?:"([^"]+)"|'([^']+)'|(\S+))/.exec(jvmOptions);
  return match?.[1] ?? match?.[2] ?? match?.[3];
}

/** Formats a login module as a `sasl.jaas.config` value. */
export function formatLoginModule({ name, options }: LoginModule): string {
  return `${name} required ${[...options].map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(' ')};`;
}

function moduleOf(tokens: Tokens): LoginModule {
  const name = tokens.word('a login module');
  if (!flags.has(tokens.word('required, requisite, sufficient or optional').toLowerCase())) {
    throw new JaasError(`${tokens.position}: required, requisite, sufficient or optional must follow the login module`);
  }
  const options = new Map<string, string>();
  while (!tokens.skip(';')) {
    const key = tokens.word('an option, or ; at the end of the login module');
    tokens.expect('=');
    options.set(key, tokens.word('the value of an option'));
  }
  return { name, options };
}

/** Matches one token: whitespace and comments, a quoted string, a word, or a punctuation character. */
const pattern =
  /(?:\s+|\/\/[^\n\r]*|\/\*[^]*?\*\/)+|"((?:[^"\\\n\r]|\\[^\n\r])*)"|'((?:[^'\\\n\r]|\\[^\n\r])*)'|([^\s"'={};/]+)|([={};])/y;

const escapes: ReadonlyMap<string, string> = new Map([
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
]);

interface Token {
  readonly text: string;
  readonly isPunctuation: boolean;
  readonly line: number;
}

class Tokens {
  readonly #tokens: readonly Token[];
  #next = 0;

  constructor(text: string) {
    this.#tokens = tokensOf(text);
  }

  get isAtEnd(): boolean {
    return this.#next >= this.#tokens.length;
  }

  get position(): string {
    return `line ${this.#tokens[Math.min(this.#next, this.#tokens.length - 1)]?.line ?? 1}`;
  }

  word(what: string): string {
    const token = this.#tokens[this.#next];
    if (token === undefined || token.isPunctuation) throw new JaasError(`${this.position}: ${what} is missing`);
    this.#next++;
    return token.text;
  }

  skip(sign: string): boolean {
    const token = this.#tokens[this.#next];
    if (token?.isPunctuation !== true || token.text !== sign) return false;
    this.#next++;
    return true;
  }

  expect(sign: string): void {
    if (!this.skip(sign)) throw new JaasError(`${this.position}: ${sign} is missing`);
  }
}

function tokensOf(text: string): Token[] {
  const tokens: Token[] = [];
  let line = 1;
  const reader = new RegExp(pattern);
  while (reader.lastIndex < text.length) {
    const match = reader.exec(text);
    if (match === null) throw new JaasError(`line ${line}: unterminated string or comment`);
    const [whole, double, single, word, sign] = match;
    const quoted = double ?? single;
    if (quoted !== undefined) tokens.push({ text: unescaped(quoted), isPunctuation: false, line });
    else if (word !== undefined) tokens.push({ text: word, isPunctuation: false, line });
    else if (sign !== undefined) tokens.push({ text: sign, isPunctuation: true, line });
    line += whole.split('\n').length - 1;
  }
  return tokens;
}

function unescaped(text: string): string {
  return text.replaceAll(/\\(.)/g, (_whole, character: string) => escapes.get(character) ?? character);
}
