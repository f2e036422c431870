/**
 * `node packages/broker/dist/src/runtime/config/docs-main.js` regenerates docs/reference/configuration.md,
 * docs/configuration.schema.json and the tables of docs/reference/limits.md. Run it after changing the tables; a test fails until
 * you do.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { configurationJsonSchema, configurationMarkdown } from './docs.ts';
import { limitsMarkdown } from './limits-docs.ts';

/** The repository's docs directory, relative to packages/broker/dist/src/runtime/config. */
const docs = new URL('../../../../../../docs/', import.meta.url);

mkdirSync(fileURLToPath(docs), { recursive: true });
writeFileSync(new URL('reference/configuration.md', docs), configurationMarkdown());
writeFileSync(new URL('configuration.schema.json', docs), configurationJsonSchema());
writeFileSync(new URL('reference/limits.md', docs), limitsMarkdown(readFileSync(new URL('reference/limits.md', docs), 'utf8')));
