/** Parses and formats the principals and resource names of ACLs, in the same way for the CLI and the console. */

/** Adds the `User:` prefix unless the name already has a principal type. `*` matches every user. */
export function aclPrincipalOf(name: string): string {
  return /^[A-Za-z]+:/.test(name) ? name : `User:${name}`;
}

/** A name with a trailing `*` is a prefix. A lone `*` is Kafka's literal name for all resources. */
export function parseAclResourceName(text: string): { readonly name: string; readonly isPrefix: boolean } {
  const isPrefix = text.length > 1 && text.endsWith('*');
  return { name: isPrefix ? text.slice(0, -1) : text, isPrefix };
}

/** Formats an ACL's resource name. A prefix ends in `*`, so a literal name that could be mistaken for one is marked. */
export function aclResourceName(name: string, isPrefix: boolean): string {
  if (isPrefix) return name.includes('*') ? `${name} (prefix)` : `${name}*`;
  return name !== '*' && name.includes('*') ? `${name} (literal)` : name;
}
