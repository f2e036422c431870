/** Builds what the broker knows of a connection on which a client has been working for a while. */
import type { ClientTraits } from '../../../src/core/workarounds/recognition.ts';

export function traitsOf(traits: Partial<ClientTraits> = {}): ClientTraits {
  return { clientSoftware: 'unknown', apiVersionsVersion: null, openingCorrelationId: 0, metadataRequestCount: 2, ...traits };
}
