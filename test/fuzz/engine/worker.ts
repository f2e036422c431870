/**
 * The entry point of the fuzzing thread. The main thread supervises it (`supervise.ts`) and terminates it if it hangs.
 *
 * Instrumentation must be enabled before any package is loaded, so the actual work is in a dynamically imported module.
 */
import { startProbing } from './coverage.ts';

startProbing();
await import('./thread.ts');
