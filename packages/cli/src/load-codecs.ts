/** Loads the compression codecs on demand, for the commands that read or write records. */
import type { Codecs } from '@jackdaw/protocol';

/** Also switches batch checksums to the native CRC. */
export async function loadCodecs(): Promise<Codecs> {
  const { installNodeRsCrc32c, nodeCodecs } = await import('@jackdaw/codecs');
  installNodeRsCrc32c();
  return nodeCodecs;
}
