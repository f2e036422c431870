/**
 * Implements `ssl.principal.mapping.rules`, which maps a client certificate's subject to a principal name (KIP-371,
 * `SslPrincipalMapper`).
 *
 * `RULE:^CN=(.*?),OU=sales.*$/$1/L, DEFAULT` maps `CN=Alice,OU=sales,O=X` to `alice`. DEFAULT yields the whole subject. The
 * first matching rule wins. The regular expressions come only from the operator, never from client input.
 */

interface MappingRule {
  /** Null for the DEFAULT rule. */
  readonly pattern: string | null;
  readonly replacement: string;
  readonly letterCase: string;
}

/** Maps a subject to a principal name. Returns null if no rule matches, in which case the client is rejected. */
export type PrincipalMapping = (subject: string) => string | null;

const rulePattern = String.raw`(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)`;
const nextRule = new RegExp(String.raw`\s*(?:${rulePattern})\s*(?:,\s*|$)`, 'y');

/** Throws a RangeError with a message for the operator if the rules are invalid. */
export function principalMapping(text: string): PrincipalMapping {
  const rules = parseRules(text.trim());
  return (subject) => {
    for (const rule of rules) {
      const name = apply(rule, subject);
      if (name !== null) return name;
    }
    return null;
  };
}

function parseRules(text: string): MappingRule[] {
  const rules: MappingRule[] = [];
  const reader = new RegExp(nextRule);
  while (reader.lastIndex < text.length) {
    const start = reader.lastIndex;
    const match = reader.exec(text);
    if (match === null)
      throw new RangeError(`"${text.slice(start, start + 60)}" is neither DEFAULT nor RULE:pattern/replacement/[LU]`);
    const [, isDefault, pattern = '', replacement = '', letterCase = ''] = match;
    if (isDefault === undefined) expectExpression(pattern);
    rules.push({ pattern: isDefault === undefined ? pattern : null, replacement, letterCase });
  }
  return rules;
}

function expectExpression(pattern: string): void {
  try {
    new RegExp(pattern).toString();
  } catch (cause) {
    throw new RangeError(`"${pattern}" is not a valid regular expression`, { cause });
  }
}

function apply({ pattern, replacement, letterCase }: MappingRule, subject: string): string | null {
  if (pattern === null) return subject;
  const whole = new RegExp(`^(?:${pattern})$`).exec(subject);
  if (whole === null) return null;
  // Like Java, replace every match, and keep `$7` as literal text if there is no seventh group.
  const name = subject.replaceAll(new RegExp(pattern, 'g'), literalBeyond(replacement, whole.length - 1));
  if (letterCase === 'L') return name.toLowerCase();
  return letterCase === 'U' ? name.toUpperCase() : name;
}

/** Escapes references to missing groups, and sequences such as `$$` and `$&` that are special in JavaScript. */
function literalBeyond(replacement: string, groups: number): string {
  return replacement.replaceAll(/\$(\d?)|\\(.)/g, (whole, digit: string | undefined, escaped: string | undefined) => {
    if (escaped !== undefined) return escaped === '$' ? '$$' : escaped;
    const group = Number(digit);
    return group >= 1 && group <= groups ? whole : `$$${digit ?? ''}`;
  });
}
