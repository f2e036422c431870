/**
 * Exports `main`, the entry point that `bin/jackdaw.js` calls, for tests and programs that embed the CLI.
 */
export { main } from './main.ts';
