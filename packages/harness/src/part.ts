/** Returns one of several equal ranges of `items`, such as the second quarter for "2/4". `.ci/run --product` rotates them. */
export function partOf<Item>(items: readonly Item[], part = '1/1'): Item[] {
  const [index = 0, count = 0] = /^\d+\/\d+$/.test(part) ? part.split('/').map(Number) : [];
  if (index < 1 || index > count) throw new RangeError(`the part is '${part}', but must be from 1/N to N/N`);
  return items.filter((_item, position) => Math.floor((position * count) / items.length) === index - 1);
}
