// The slow test files. `npm test` skips them, `npm run test:slow` runs them, and CI runs both. Each entry matches all files
// whose path contains it. A test belongs here if a change rarely breaks it without also breaking a fast test.
export const slowTests = [
  'packages/sim/dist/test/',
  'dist/test/hardening/',
  'dist/test/security/secrets',
  'dist/test/clients/',
  'dist/test/console/pages',
  'dist/test/console/actions',
  'dist/test/console/real-brokers',
  'dist/test/console/operator',
  'dist/test/console/dead-letters',
  'dist/test/queue/status',
  'dist/test/queue/redrive.',
  'dist/test/schema-registry/corrupt-topic',
  'dist/test/console/records',
  'dist/test/console/event-source',
  'dist/test/console/copied-command',
  'dist/test/gateway/lifetimes',
  'dist/test/gateway/streams.',
  'dist/test/mirror/compacted-topics',
  'dist/test/mirror/operator-commands',
  'dist/test/mirror/protected-copies',
  'dist/test/mirror/source-changes',
  'dist/test/mirror/verify',
  'dist/test/schedule/stuck',
  'dist/test/schedule/waiting.',
  'dist/test/docs/commands',
  'dist/test/console-api/many-topics',
  'packages/protocol/dist/test/fuzz/',
  'packages/protocol/dist/test/records/fuzz',
  'packages/log/dist/test/reading/header-damage',
  'packages/broker/dist/test/security/rolling-change',
  'packages/broker/dist/test/security/certificates',
  'packages/cli/dist/test/dev/closed-cluster',
  'packages/cli/dist/test/dev/copied-directory',
  'packages/cli/dist/test/dev/grown-cluster',
  'packages/cli/dist/test/against-moves',
  'packages/cli/dist/test/against-cluster',
  'packages/cli/dist/test/against-groups',
  'packages/cli/dist/test/against-machines',
  'packages/cli/dist/test/server/unit-processes',
  'packages/cli/dist/test/cluster-balance',
  'packages/cli/dist/test/first-voters',
  'packages/cli/dist/test/three-visitors',
  'packages/cli/dist/test/broker-leaves',
  'packages/broker/dist/test/quorum/raft-store-rot',
  'packages/broker/dist/test/quorum/duplicate-nodes',
  'packages/queue/dist/test/failover',
  'packages/queue/dist/test/jobs.',
  'packages/testing/dist/test/crash-of-all',
  'packages/testing/dist/test/damaged-log',
  'packages/testing/dist/test/grown-topic',
  'packages/testing/dist/test/moved-partitions',
  'packages/metadata/dist/test/balance/plan-moves',
];

/** The memory-cap tests take longer still. They have a CI suite of their own, and run only when selected by name. */
export const limitTests = 'dist/test/limits/';

/** @param {string} path */
export function isSlow(path) {
  return slowTests.some((word) => path.includes(word));
}
