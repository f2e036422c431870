/**
 * Extracts a service's own reason from an error response, for messages and logs. A service may quote the request, so the
 * credentials that the request contained are hidden.
 */

export interface SentRequest {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** The body, if it is URL-encoded. */
  readonly form?: string | undefined;
}

const maxReasonLength = 300;
const secretHeader = /^(authorization|x-amz-security-token|x-aws-ec2-metadata-token)$/i;
const secretParameter = /^(sig|code|code_verifier|device_code)$|(secret|assertion|token|password)$/i;
/** A shorter secret is hidden only as a whole word, because it can also be a part of an ordinary one. */
const minDistinctLength = 8;

/** Returns the request's credentials, both as they were sent and decoded, longest first. */
export function secretsOf({ url, headers, form = '' }: SentRequest): string[] {
  const secrets: string[] = [];
  for (const [name, value] of Object.entries(headers)) {
    if (!secretHeader.test(name)) continue;
    const credentials = value.slice(value.indexOf(' ') + 1);
    secrets.push(credentials);
    if (/^basic /i.test(value)) secrets.push(Buffer.from(credentials, 'base64').toString().split(':').slice(1).join(':'));
  }
  for (const parameter of `${url.search.slice(1)}&${form}`.split('&')) {
    for (const [name, value] of new URLSearchParams(parameter)) {
      if (secretParameter.test(name)) secrets.push(value, parameter.slice(parameter.indexOf('=') + 1));
    }
  }
  return secrets.filter((secret) => secret !== '').toSorted((a, b) => b.length - a.length);
}

/** Returns the error's code and description from JSON, or the text of a plain response. Empty for HTML and XML. */
export function reasonIn(responseText: string): string {
  const text = responseText.trim();
  if (!/^[<{[]/.test(text)) return text;
  const fields = parseFields(text);
  const parts = ['error', 'error_description', 'errorSummary', 'message'].map((name) => fields.get(name));
  return [...parts, fieldsOf(fields.get('error')).get('message')].filter((part) => typeof part === 'string').join(': ');
}

/** Makes a service's text fit for one line of a log. */
export function printableReason(text: string, secrets: readonly string[]): string {
  return hideSecrets(text, secrets)
    .replaceAll(/[\p{Cc}\p{Cf}\s]+/gu, ' ')
    .slice(0, maxReasonLength)
    .trim();
}

function hideSecrets(text: string, secrets: readonly string[]): string {
  let shown = text;
  for (const secret of secrets) {
    shown = shown.replaceAll(secret, (match, index: number, whole: string) => {
      const isInWord = /\w/.test(whole.charAt(index - 1) + whole.charAt(index + match.length));
      return isInWord && match.length < minDistinctLength ? match : '[hidden]';
    });
  }
  return shown;
}

function parseFields(text: string): ReadonlyMap<string, unknown> {
  try {
    return fieldsOf(JSON.parse(text));
  } catch {
    return new Map();
  }
}

function fieldsOf(value: unknown): ReadonlyMap<string, unknown> {
  return new Map(typeof value === 'object' && value !== null ? Object.entries(value) : []);
}
