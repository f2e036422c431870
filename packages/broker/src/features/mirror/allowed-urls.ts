/**
 * The allow-list for the OAuth token endpoint of a mirror.
 *
 * Clients set a mirror's configs, and the broker sends whatever it reads from that URL or file to the mirror's source. So the URL
 * must be in the broker's static config, as with Kafka's `org.apache.kafka.sasl.oauthbearer.allowed.urls`.
 */
import type { ValidationError } from '@jackdaw/base';
import { mirrorTokenUrlKey, type ConfigView } from '@jackdaw/metadata';

const allowListKey = 'jackdaw.mirror.allowed.urls';

/** Returns the reason why the URL is not allowed, or null if it is allowed or empty. */
export function disallowedUrl(url: string, view: ConfigView): ValidationError | null {
  const trimmed = url.trim();
  if (trimmed === '' || view.list(allowListKey).includes(trimmed)) return null;
  // Redact the URL's user information and query in the message, because they can hold credentials.
  const shown = trimmed
    .replace(/\/\/[^/]*@/, '//…@')
    .replace(/\?.*/s, '?…')
    .slice(0, 300);
  const remedy = `add it to ${allowListKey} in the config file of every broker, and restart them`;
  return `${mirrorTokenUrlKey}=${shown} is not allowed: ${remedy}`;
}

/** Checks a stored mirror, which may predate the allow-list. Its token URL is ignored unless the mirror uses OAuth. */
export function disallowedUrlOf(properties: ReadonlyMap<string, string>, view: ConfigView): ValidationError | null {
  const usesSasl = properties.get('security.protocol')?.toUpperCase().includes('SASL') === true;
  const usesTokens = usesSasl && properties.get('sasl.mechanism')?.toUpperCase().includes('OAUTHBEARER') === true;
  return usesTokens ? disallowedUrl(properties.get(mirrorTokenUrlKey) ?? '', view) : null;
}
