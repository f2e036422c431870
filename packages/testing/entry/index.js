// The installed package's entry point for both `import` and `require`. It loads src/installed.ts from the same bundle as the
// CLI.
//
// The bundle is always loaded with Node's own `require`. Jest's loader would reload it for each test file, with a `setTimeout`
// that tests can replace, and in a realm where file system errors are not instances of `Error`.
const { createRequire } = process.getBuiltinModule('node:module');
const cluster = createRequire(__filename)('./load.js');

// Assign the exports individually, so that Node can detect them for `import { startCluster }`.
exports.startCluster = cluster.startCluster;
exports.TestCluster = cluster.TestCluster;
exports.freePorts = cluster.freePorts;
exports.testDefaults = cluster.testDefaults;
