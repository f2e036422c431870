// Runs the jackdaw command from its individual modules instead of the bundle, so that profiles show each function's package.
const { areModulesFresh } = require('./freshness.js');

async function run() {
  if (!areModulesFresh()) {
    process.stderr.write('error: NOT_BUILT: the compiled modules are missing or out of date\nhint: run `npm run build`\n');
    process.exit(1);
  }
  const { main } = await import('../dist/src/main.js');
  process.exitCode = await main(process.argv.slice(2));
}

void run();
