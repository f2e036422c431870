/** The names of the compatibility levels, and the registry's compatibility check. */
import { UsageError } from '../failure.ts';
import { nearestName } from '../input/suggest.ts';
import { RegistryError, type RegistryClient } from './registry-client.ts';
import type { SentSchema } from './schema-file.ts';

export const levels = [
  'none',
  'backward',
  'forward',
  'full',
  'backward_transitive',
  'forward_transitive',
  'full_transitive',
] as const;

interface Verdict {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

export function levelNamed(text: string): string | undefined {
  const name = text.toLowerCase().replaceAll('-', '_');
  return levels.find((level) => level === name)?.toUpperCase();
}

export function expectLevel(text: string): string {
  const level = levelNamed(text);
  if (level !== undefined) return level;
  const nearest = nearestName(text.toLowerCase(), levels);
  throw new UsageError(
    `"${text}" is not a compatibility level`,
    nearest === undefined ? `one of ${levels.join(', ')}` : `did you mean ${nearest}?`,
  );
}

/** Runs the compatibility check. A subject without versions accepts any schema, but older registries report it as not found. */
export async function checkCompatibility(
  registry: RegistryClient,
  sent: SentSchema,
  { subject, normalize }: { readonly subject: string; readonly normalize?: boolean | undefined },
): Promise<Verdict> {
  const query = normalize === true ? 'verbose=true&normalize=true' : 'verbose=true';
  const path = `/compatibility/subjects/${encodeURIComponent(subject)}/versions?${query}`;
  try {
    return await registry.request<Verdict>(path, { method: 'POST', body: sent });
  } catch (error) {
    if (error instanceof RegistryError && error.registryCode === 40401) return { is_compatible: true };
    throw error;
  }
}
