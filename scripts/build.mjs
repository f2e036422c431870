// `npm run build`: the full build. It checks the types, compiles the tests and benchmarks, and brings the bundles up to date.
import { linkPackages } from './link-packages.mjs';
import { compileAll } from './modules.mjs';
import { runNode } from './run-node.mjs';

linkPackages();
await compileAll();
await runNode(['scripts/bundle.mjs']);
