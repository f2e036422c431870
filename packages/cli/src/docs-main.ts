/**
 * `node packages/cli/dist/src/docs-main.js` regenerates docs/reference/commands.md and docs/apply.schema.json. Run it after
 * changing a command, an option, an example or the format of `jackdaw apply`; a test fails until you do.
 */
import { writeFileSync } from 'node:fs';
import { fileJsonSchema } from './apply/file-format.ts';
import { commandsMarkdown } from './command-reference.ts';

// The path is relative to packages/cli/dist/src.
writeFileSync(new URL('../../../../docs/reference/commands.md', import.meta.url), await commandsMarkdown());
writeFileSync(new URL('../../../../docs/apply.schema.json', import.meta.url), fileJsonSchema());
