/**
 * The data behind the style tests: limits, banned patterns and allowed dependencies. An architectural change edits this file,
 * and explains why in its commit message.
 */

export const limits = { columns: 130, headerLines: 30 };

/** The packages without I/O. They may not use clocks, timers, randomness or Node APIs. */
export const purePackages: ReadonlySet<string> = new Set([
  'base',
  'protocol',
  'raft',
  'metadata',
  'replication',
  'share',
  'schedule',
  'tier',
  'schemas',
  'coordinator',
]);

/** For each package, the sibling packages that its sources may import. */
export const packageEdges: ReadonlyMap<string, readonly string[]> = new Map([
  ['base', []],
  ['protocol', ['base']],
  ['raft', ['base']],
  ['metadata', ['protocol', 'base']],
  ['replication', ['protocol', 'base']],
  ['share', ['protocol', 'base']],
  ['schedule', ['protocol', 'base']],
  ['tier', ['protocol', 'base']],
  ['schemas', ['base']],
  ['coordinator', ['protocol', 'base']],
  ['codecs', ['protocol', 'base']],
  ['log', ['protocol', 'base']],
  ['proxy', []],
  ['store', ['proxy', 'base']],
  ['pki', []],
  ['harness', []],
  ['client', ['metadata', 'pki', 'proxy', 'protocol', 'base']],
  ['http', ['client', 'protocol', 'base']],
  ['mirror', ['client', 'protocol', 'base']],
  ['registry', ['http', 'schemas', 'base']],
  ['gateway', ['queue', 'http', 'client', 'schemas', 'protocol', 'base']],
  ['console', ['queue', 'http', 'mirror', 'client', 'protocol', 'base']],
  [
    'broker',
    [
      'codecs',
      'coordinator',
      'share',
      'replication',
      'metadata',
      'raft',
      'log',
      'protocol',
      'client',
      'pki',
      'http',
      'console',
      'base',
      'gateway',
      'registry',
      'schedule',
      'tier',
      'schemas',
      'mirror',
      'store',
    ],
  ],
  ['queue', ['client', 'codecs', 'protocol', 'base']],
  ['testing', ['broker', 'client', 'log', 'protocol', 'base']],
  ['sim', ['broker', 'client', 'log', 'metadata', 'raft', 'replication', 'schedule', 'store', 'tier', 'protocol', 'base']],
  ['cli', ['broker', 'client', 'codecs', 'log', 'metadata', 'mirror', 'pki', 'protocol', 'queue', 'schemas', 'base', 'testing']],
]);

/**
 * For each package, its parts from the lowest layer up, and the parts that each may import. A part is a folder in `src`, at any
 * depth, or a top-level file, and `index.ts` may import them all. Packages that are not listed are unrestricted.
 */
export const partEdges: ReadonlyMap<string, ReadonlyMap<string, readonly string[]>> = new Map([
  [
    'broker',
    layers([
      'runtime/time',
      'runtime/metrics',
      'runtime/config',
      'runtime/logging',
      'runtime/rpc',
      'runtime/database',
      'runtime/platform',
      'core/security',
      'load-config',
      'core/net',
      'core/quorum',
      'core/replica',
      'core/peers',
      'core/coordinators',
      'core/share-state',
      'core/groups',
      'core/transactions',
      'core/storage',
      'core/fetch',
      'core/append',
      'core/workarounds',
      'features/host',
      'features/audit',
      'features/delivery',
      'features/dedup',
      'features/schedule',
      'features/share',
      'features/registry',
      'features/mirror',
      'features/tier',
      'features/backup/points',
      'features/backup',
      'features/lag',
      'features/telemetry',
      'features/usage',
      'api',
      'web/observability',
      'web/console',
      'web/api-port',
      'node/recovery',
      'features/backup/restore',
      'node',
    ]),
  ],
  [
    'log',
    new Map([
      ['system-files', []],
      ['log-config', []],
      ['parallel', []],
      ['disk', ['system-files']],
      ['files', ['disk']],
      ['segment', ['files', 'disk']],
      ['epochs', ['files', 'disk']],
      ['arrivals', ['files', 'disk']],
      ['producers', ['segment', 'files', 'disk']],
      ['reading', ['epochs', 'segment', 'disk', 'log-config']],
      ['journal', ['files', 'disk']],
      ['flush', ['arrivals', 'journal', 'producers', 'epochs', 'segment', 'files', 'disk', 'log-config']],
      ['recovery', ['journal', 'producers', 'epochs', 'segment', 'files', 'disk', 'log-config']],
      ['compaction', ['reading', 'producers', 'epochs', 'segment', 'files', 'disk', 'log-config']],
      [
        'partition',
        [
          'arrivals',
          'compaction',
          'recovery',
          'flush',
          'journal',
          'reading',
          'producers',
          'epochs',
          'segment',
          'files',
          'disk',
          'log-config',
        ],
      ],
      ['directories', ['partition', 'flush', 'journal', 'files', 'disk', 'parallel', 'system-files']],
      ['moves', ['directories', 'partition', 'files', 'disk', 'log-config']],
      [
        'manager',
        [
          'moves',
          'directories',
          'partition',
          'compaction',
          'journal',
          'reading',
          'segment',
          'files',
          'disk',
          'log-config',
          'parallel',
        ],
      ],
    ]),
  ],
]);

/** Builds a layering in which each part may import all parts listed before it. */
function layers(parts: readonly string[]): ReadonlyMap<string, readonly string[]> {
  return new Map(parts.map((part, i) => [part, parts.slice(0, i)]));
}

/**
 * Tolerated violations of `partEdges`, keyed by the importing file and the imported part, with the reason. The list may only
 * shrink, and an unused entry fails a test.
 */
export const partExceptions: ReadonlyMap<string, string> = new Map();

/** The subpath exports that may be imported, each with the reason. */
export const subpathExports: ReadonlyMap<string, string> = new Map([
  ['@jackdaw/base/json-text', "the console's pages have a size limit, and need nothing else of the package"],
  ['@jackdaw/base/notation', "the console's pages parse and format values as the CLI does, and have a size limit"],
  ['@jackdaw/client/drain', 'only the planner of drains needs the metadata package'],
  ['@jackdaw/client/expression', 'the CEL library is slow to load, and only searches with an expression need it'],
  ['@jackdaw/client/openid', 'only single sign-on needs the OpenID Connect library'],
  ['@jackdaw/client/version', 'the CLI prints its version without loading the client'],
  ['@jackdaw/client/platform', 'the broker connects to other clusters with the same sockets, whose types need node:tls'],
  ['@jackdaw/client/security', 'the broker needs JAAS, SCRAM and config providers, and not the client'],
  ['@jackdaw/log/system-files', 'commands for development clusters and tests need these few functions without the whole log'],
  ['@jackdaw/queue/writer', 'the gateway adds jobs with code that must stay out of the public index'],
]);

/**
 * The broker's lower folders, and the only entry points of `client` that each may import. A definition that they share with
 * clients belongs in `protocol`, `metadata` or `base`.
 */
export const clientEntryPoints: ReadonlyMap<string, readonly string[]> = new Map([
  ['packages/broker/src/runtime/', ['@jackdaw/client/security', '@jackdaw/client/platform']],
  ['packages/broker/src/core/', ['@jackdaw/client/security', '@jackdaw/client/openid']],
]);

/** Matches the files of `client` that those folders may load, directly or through any other file. */
export const sharedClientFilePattern =
  /^packages\/client\/src\/(security\/.+|system-client-platform|real-time|send-progress)\.ts$/;

/** For each package, the sibling packages that only its tests may import. */
export const testOnlyEdges: ReadonlyMap<string, readonly string[]> = new Map([
  ['broker', ['testing', 'harness']],
  ['cli', ['harness']],
  ['mirror', ['harness']],
  ['queue', ['testing']],
  ['testing', ['harness']],
]);

/** For each third-party package, the workspace packages whose sources may import it. */
export const thirdPartyEdges: ReadonlyMap<string, readonly string[]> = new Map([
  ['@grpc/grpc-js', ['broker']],
  ['@grpc/proto-loader', ['broker']],
  ['aws4', ['store']],
  ['croner', ['broker']],
  ['jose', ['broker']],
  ['level', ['broker']],
  ['pino', ['broker']],
  ['pino-pretty', ['broker']],
  ['prom-client', ['broker']],
  ['@node-rs/crc32', ['codecs']],
  ['@marcbachmann/cel-js', ['client']],
  ['openid-client', ['client']],
  ['preact', ['console']],
  ['@preact/signals', ['console']],
  ['uplot', ['console']],
  ['ajv', ['schemas']],
  ['protobufjs', ['broker', 'schemas']],
  ['re2js', ['coordinator', 'schemas']],
  ['yargs', ['cli']],
  ['yaml', ['broker', 'cli']],
  ['@exodus/bytes', ['cli', 'client', 'pki', 'store']],
  ['properties-file', ['client', 'log']],
  ['fastest-levenshtein', ['base']],
  ['get-east-asian-width', ['cli']],
  ['tinyqueue', ['coordinator', 'share']],
]);

/** Matches the names of the classes that may be extended, which are only errors. */
export const parentPattern = /Error$/;

/** Matches generic file names that do not describe the contents. */
export const emptyNamePattern = /(^|[-/])(utils?|helpers?|misc|common|stuff)\.[a-z]+$/;

/** Matches markers of unfinished work, which must be replaced by an issue number. */
export const unfinishedPattern = new RegExp(`\\b(${['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X', 'HA' + 'CK'].join('|')})\\b`);

/** Matches directives that suppress a type or lint check. */
export const switchedOffPattern = new RegExp(`${'@ts-'}(ignore|nocheck|expect-error)|(oxlint|eslint|biome)-(disable|ignore)`);

/** Matches paths that are specific to one machine. */
export const machinePathPattern = new RegExp(['/wo' + 'rk/', '/ro' + 'ot/', '/ho' + 'me/[a-z]', '\\.lib' + 'rary\\b'].join('|'));

/** The entry points: programs and package exports, which no other file needs to import. */
export const programs: readonly RegExp[] = [
  /^packages\/[a-z]+\/src\/index\.ts$/,
  /^packages\/client\/src\/security\/(exports|openid)\.ts$/,
  /^packages\/client\/src\/(admin\/drain|expression\/expression)\.ts$/,
  /^packages\/base\/src\/(json-text|notation\/exports)\.ts$/,
  /^packages\/queue\/src\/writer\.ts$/,
  /^packages\/cli\/src\/(docs-)?main\.ts$/,
  // The entry points of the bundles (scripts/bundle.mjs).
  /^packages\/(broker\/src\/.+-thread|cli\/src\/task-process)-main\.ts$/,
  /^packages\/testing\/src\/installed\.ts$/,
  /^packages\/sim\/src\/(main|batch\/worker-main)\.ts$/,
  /^packages\/sim\/test\/batch\/fake-worker\.ts$/,
  /^packages\/broker\/src\/runtime\/config\/docs-main\.ts$/,
  // The bundler resolves the console's imports, and test/console/bundle.test.ts checks for unused files.
  /^packages\/console\/pages\/.+\.tsx?$/,
  /^test\/install\/((queue-)?types|queue-service)\.ts$/,
  /^packages\/store\/test\/real-servers\/(main|emulators)\.ts$/,
  /^test\/(proxy\/main|storage\/with-emulator)\.ts$/,
  /^test\/clients\/telemetry\.ts$/,
  /^test\/sso\/keycloak\/main\.ts$/,
  /^test\/peer\/golden\/main\.ts$/,
  /^test\/faults\/(jobs|payments)\/main\.ts$/,
  /^bench\/(main|[a-z-]+\/main|standalone\/[a-z-]+)\.ts$/,
  /^test\/windows\/ntfs-rules\.ts$/,
  /\.test\.ts$/,
];
