// Runs the jackdaw command from its individual modules instead of the bundle, so that profiles show each function's package.
async function run() {
  const { main } = await import('../dist/src/main.js');
  process.exitCode = await main(process.argv.slice(2));
}

void run();
