/**
 * Resolves relative URI references (RFC 3986, section 5.2), for the few forms that schemas use. The URIs are only identifiers,
 * and are never fetched.
 */

/** Splits a URI into its document part and its fragment. */
export function splitFragment(uri: string): readonly [document: string, fragment: string] {
  const at = uri.indexOf('#');
  return at < 0 ? [uri, ''] : [uri.slice(0, at), uri.slice(at + 1)];
}

export function resolveUri(base: string, reference: string): string {
  if (/^[a-z][a-z\d+.-]*:/i.test(reference)) return reference;
  // Without a base, there is no parent for a leading `..` to select, so it stays part of the name.
  if (base === '') return /^(?:\.\/)*\.\.\//.test(reference) ? reference.replace(/^(?:\.\/)+/, '') : withoutDots(reference);
  const [document] = splitFragment(base);
  if (reference === '' || reference.startsWith('#')) return document + reference;
  const [, scheme = '', authority = '', path = ''] = /^([a-z][a-z\d+.-]*:)?(\/\/[^/?]*)?([^?]*)/i.exec(document) ?? [];
  if (reference.startsWith('//')) return scheme + reference;
  const whole = reference.startsWith('/') ? reference : path.slice(0, path.lastIndexOf('/') + 1) + reference;
  return scheme + authority + withoutDots(authority !== '' && !whole.startsWith('/') ? `/${whole}` : whole);
}

/** Removes dot segments, so that `a/./b/../c` becomes `a/c`. */
function withoutDots(path: string): string {
  const [, beforeQuery = '', rest = ''] = /^([^?#]*)(.*)/s.exec(path) ?? [];
  const kept: string[] = [];
  const parts = beforeQuery.split('/');
  for (const [i, part] of parts.entries()) {
    const isLast = i === parts.length - 1;
    if (part === '..' && kept.length > (path.startsWith('/') ? 1 : 0)) kept.pop();
    else if (part !== '.' && part !== '..') kept.push(part);
    if (isLast && (part === '.' || part === '..')) kept.push('');
  }
  return kept.join('/') + rest;
}
