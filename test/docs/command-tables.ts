/**
 * Special cases for the test of the manual's commands. Any command that is not listed here is run verbatim.
 */

/**
 * A command that needs Java, containers, a registry or several minutes, and is covered by a CI step instead. The step's `file`
 * must contain the text in `words`.
 */
export interface Elsewhere {
  readonly command: RegExp;
  readonly step: string;
  readonly file: string;
  readonly words: string;
}

export const elsewhere: readonly Elsewhere[] = [
  { command: /^npm ci$/, step: 'npm ci', file: '.ci/steps.sh', words: 'npm ci --no-audit' },
  { command: /^npm test( --.*)?$/, step: 'tests', file: '.ci/steps.sh', words: 'npm test' },
  // The broker must be stopped between these two commands. packages/cli/test/broker-leaves.slow.test.ts covers that.
  { command: /^jackdaw broker (drain 4 --watch|remove 4)$/, step: 'slow tests', file: '.ci/steps.sh', words: '--slow' },
  // A unit derives more ports than a reader has reserved. packages/cli/test/server/unit-processes.slow.test.ts covers it.
  { command: /^jackdaw server start .*--brokers /, step: 'slow tests', file: '.ci/steps.sh', words: '--slow' },
  // This needs a running broker that requires a login. test/security/password-reset.slow.test.ts covers it.
  { command: /^jackdaw server reset-password /, step: 'slow tests', file: '.ci/steps.sh', words: '--slow' },
  { command: /^npm run test:slow$/, step: 'slow tests', file: '.ci/steps.sh', words: 'run-tests.mjs --slow' },
  { command: /^npm run lint$/, step: 'lint and format', file: '.ci/steps.sh', words: 'npm run --silent lint' },
  {
    command: /^scripts\/release\.sh$/,
    step: 'a release from a clean checkout',
    file: 'test/install/release.sh',
    words: 'scripts/release.sh --image',
  },
  {
    command: /^bash test\/storage\/run\.sh \w+ node dist\/bench\/standalone\/tier\.js/,
    step: 'bench: tiered storage, short',
    file: '.ci/steps.sh',
    words: 'node dist/bench/standalone/tier.js',
  },
  {
    command: /^node dist\/bench\/interfaces\/main\.js/,
    step: 'bench: interfaces, short',
    file: '.ci/steps.sh',
    words: 'dist/bench/interfaces/main.js',
  },
  { command: /^npm pack$/, step: 'installation', file: 'test/install/run.sh', words: 'npm pack --silent' },
  {
    command: /^docker-compose (up -d broker-4|stop|rm|exec|kill) ?/,
    step: 'containers',
    file: 'deploy/smoke-test.sh',
    words: 'compose up -d broker-4',
  },
  { command: /^docker-compose up /, step: 'containers', file: 'deploy/smoke-test.sh', words: 'compose up -d --build' },
  {
    command: /^docker build .* -t jackdaw-test:8\.0\.0 /,
    step: "the image in place of Kafka's",
    file: 'test/containers/main.ts',
    words: 'jackdaw-test:8.0.0',
  },
  { command: /^npm install -g \./, step: 'installation', file: 'test/install/run.sh', words: '--global --prefix' },
  {
    command: /^npm run pack:testing$/,
    step: 'installation of the test cluster',
    file: 'test/install/testing.sh',
    words: 'npm run --silent pack:testing',
  },
  {
    command: /^npm (run pack:queue$|install \.\.\/jackdaw\/jackdaw-queue-)/,
    step: 'installation of the queue library by itself',
    file: 'test/install/queue-alone.sh',
    words: 'npm run --silent pack:queue',
  },
  {
    command: /^npm install --save-dev /,
    step: 'installation of the test cluster',
    file: 'test/install/testing.sh',
    words: 'npm install --silent',
  },
  {
    command: /^npm install \.\.\/jackdaw\/jackdaw-/,
    step: 'installation of the queue library',
    file: 'test/install/queue.sh',
    words: 'npm install --silent',
  },
  {
    command: /^kafka-[a-z-]+\.sh /,
    step: "Kafka's Java tools",
    file: 'test/clients/java/manual.sh',
    words: 'dist/test/docs/kafka-commands.js',
  },
  {
    command: /^jackdaw (mirror (create|status|promote|delete)|user import) /,
    step: 'migration from a running Kafka',
    file: 'test/peer/mirror/main.ts',
    words: 'docs/operate/migration.md',
  },
  {
    command: /^jackdaw (acl allow Group:\/payments |(login|whoami|logout) --profile acme)/,
    step: 'single sign-on with Keycloak',
    file: 'test/sso/keycloak/main.ts',
    words: 'docs/operate/single-sign-on.md',
  },
  {
    command: /^jackdaw group describe invoicing/,
    step: 'Kafka Streams in a streams group',
    file: 'test/clients/streams/main.ts',
    words: "'describe', groupId, '--tasks'",
  },
  {
    command: /^connect-mirror-maker\.sh /,
    step: 'client matrix: a slice',
    file: 'test/clients/matrix/drivers/mirror.ts',
    words: 'docs/operate/migration.md',
  },
];

/**
 * Commands that run until Ctrl-C, with the output that shows that they work. Those marked `stays` keep running until the end of
 * the page.
 */
export const endless: readonly { readonly command: RegExp; readonly prints?: RegExp; readonly stays?: boolean }[] = [
  { command: /^npm start/, prints: /3 broker\(s\) serve/, stays: true },
  { command: /^jackdaw server start -c broker-/, prints: /unfenced: clients are served/, stays: true },
  { command: /^jackdaw server start --join /, prints: /unfenced: clients are served/, stays: true },
  { command: /^jackdaw server start /, prints: /unfenced: clients are served/ },
  { command: /^node examples\/service/, prints: /^shipped /m },
  { command: /^node examples\/pipeline/, prints: /^invoiced /m },
  { command: /^node examples\/worker/, prints: /^sent mail to later@/m },
  { command: / --watch$/, prints: /LEADER/ },
  { command: /^curl -N .*\/topics\//, prints: /data: \{"partition"/ },
  { command: /^curl -N /, prints: /event: overview/ },
  { command: /^jackdaw consume \S+( --offset end.*)?$/ },
];
