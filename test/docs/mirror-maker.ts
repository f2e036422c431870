/** Reads the MirrorMaker 2 properties with which docs/operate/migration.md copies topics back to Kafka. */
import { blocksOf, pages } from './manual.ts';

export function wayBackProperties(): Record<string, string> {
  const text = pages.flatMap(blocksOf).find((block) => block.text.startsWith('# mirror.properties'))?.text ?? '';
  const lines = text.replaceAll(/\\\n */g, '').matchAll(/^([^#\s]+) = (.*)$/gm);
  return Object.fromEntries([...lines].map(([, name = '', value = '']) => [name, value]));
}
