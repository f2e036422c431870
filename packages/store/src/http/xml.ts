/**
 * Extracts elements from the XML responses of S3, STS and Azure. Their structure is simple, so no full parser is needed.
 */
import type { HttpResponse } from './http-exchange.ts';
import { describeStatus } from './responses.ts';

const namedEntities: ReadonlyMap<string, string> = new Map([
  ['amp', '&'],
  ['lt', '<'],
  ['gt', '>'],
  ['quot', '"'],
  ['apos', "'"],
]);

/** Returns the raw content of each element with this name. The elements must not be nested or have attributes. */
export function elementsOf(xml: string, name: string): string[] {
  const [open, close] = [`<${name}>`, `</${name}>`];
  const contents: string[] = [];
  for (let start = xml.indexOf(open); start >= 0;) {
    const end = xml.indexOf(close, start);
    if (end < 0) break;
    contents.push(xml.slice(start + open.length, end));
    start = xml.indexOf(open, end);
  }
  return contents;
}

/** Returns the text of the first element with this name, or null if there is none. */
export function textOf(xml: string, name: string): string | null {
  return elementsOf(xml, name)[0]?.replaceAll(/&(#x[\da-fA-F]{1,6}|#\d{1,7}|[a-z]{2,4});/g, decodeEntity) ?? null;
}

function decodeEntity(entity: string, name: string): string {
  if (!name.startsWith('#')) return namedEntities.get(name) ?? entity;
  const codePoint = name.startsWith('#x') ? Number.parseInt(name.slice(2), 16) : Number(name.slice(1));
  return codePoint > 0x10ffff ? entity : String.fromCodePoint(codePoint);
}

/** Describes an error response in one line. The rest of the document is omitted, because it can repeat the request's token. */
export function describeErrorDocument(response: HttpResponse): string {
  const xml = response.body.toString();
  return describeStatus(response, textOf(xml, 'Code'), textOf(xml, 'Message'));
}
