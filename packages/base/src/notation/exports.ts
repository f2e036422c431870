/**
 * The entry point `@jackdaw/base/notation`: how users write and read values. The CLI and the console's pages share it, so it must
 * stay small and run in a browser.
 */
export { parseDuration } from '../duration.ts';
export { parseTimestamp } from '../timestamp.ts';
export { aclPrincipalOf, aclResourceName, parseAclResourceName } from './acl-names.ts';
export { parseHeader } from './headers.ts';
export { configQuantityOf, formatBytes, formatDuration, parseInteger, sizeInBytes, type IntegerRange } from './quantities.ts';
export { quotaTypes, type QuotaType } from './quotas.ts';
