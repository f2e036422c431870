/**
 * The allow-list for the OAuth token endpoint of a mirror.
 *
 * Clients set a mirror's configs, and the broker sends whatever it reads from that URL or file to the mirror's source. So the URL
 * must be in the broker's static config, as with Kafka's `org.apache.kafka.sasl.oauthbearer.allowed.urls`.
 */
import { mirrorTokenUrlKey, type ConfigView } from '@jackdaw/metadata';

const allowListKey = 'jackdaw.mirror.allowed.urls';

/** Why this broker does not open the URL; null if it does, or if the URL is empty. */
export function disallowedUrl(url: string, view: ConfigView): string | null {
  const trimmed = url.trim();
  if (trimmed === '' || view.list(allowListKey).includes(trimmed)) return null;
  // The user information and the query can hold credentials.
  const shown = trimmed
    .replace(/\/\/[^/]*@/, '//…@')
    .replace(/\?.*/s, '?…')
    .slice(0, 300);
  const remedy = `add it to ${allowListKey} in the config file of every broker, and restart them`;
  return `${mirrorTokenUrlKey}=${shown} is not allowed: ${remedy}`;
}

/** The same for a stored mirror, which may be older than the allow-list. A URL that the mirror does not use is harmless. */
export function disallowedUrlOf(properties: ReadonlyMap<string, string>, view: ConfigView): string | null {
  const usesSasl = properties.get('security.protocol')?.toUpperCase().includes('SASL') === true;
  const usesTokens = usesSasl && properties.get('sasl.mechanism')?.toUpperCase().includes('OAUTHBEARER') === true;
  return usesTokens ? disallowedUrl(properties.get(mirrorTokenUrlKey) ?? '', view) : null;
}
