/**
 * Kafka's names for the `metadata.version` levels, each made of a release and an internal version, such as `3.9-IV0`.
 */
const oldestLevel = 7;
const names = [
  '3.3-IV3',
  '3.4-IV0',
  '3.5-IV0',
  '3.5-IV1',
  '3.5-IV2',
  '3.6-IV0',
  '3.6-IV1',
  '3.6-IV2',
  '3.7-IV0',
  '3.7-IV1',
  '3.7-IV2',
  '3.7-IV3',
  '3.7-IV4',
  '3.8-IV0',
  '3.9-IV0',
  '4.0-IV0',
  '4.0-IV1',
  '4.0-IV2',
  '4.0-IV3',
  '4.1-IV0',
  '4.1-IV1',
  '4.2-IV0',
  '4.2-IV1',
  '4.3-IV0',
  '4.4-IV0',
  '4.4-IV1',
  '4.4-IV2',
];

/** Returns the level's name, or its number if the level is unknown. */
export function metadataVersionName(level: number): string {
  return names[level - oldestLevel] ?? String(level);
}

/** Returns the level with this name, or the last level of a release such as `3.9` or `3.9.1`. Returns null for other text. */
export function metadataVersionLevel(text: string): number | null {
  const release = `${text.split('.').slice(0, 2).join('.')}-`;
  const index = names.findLastIndex((name) => name === text || name.startsWith(release));
  return index < 0 ? null : oldestLevel + index;
}
