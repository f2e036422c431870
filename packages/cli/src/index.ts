/**
 * Exports `main`, the entry point that `bin/jackdaw.js` calls, for tests and programs that embed the CLI. The fault tests
 * also use the checks of `cluster health`.
 */
export { assessCluster } from './health-facts.ts';
export { main } from './main.ts';
