/**
 * All fuzz targets, in the order in which `--target all` runs them.
 */
import type { Target } from '../engine/target.ts';
import { codecTargets } from './codecs.ts';
import { configurationTargets } from './configuration.ts';
import { controllerTargets } from './controller.ts';
import { coordinatorTargets } from './coordinator.ts';
import { directoryTargets } from './disk-directory.ts';
import { diskTargets } from './disk.ts';
import { groupTargets } from './group-requests.ts';
import { httpTargets } from './http-bodies.ts';
import { leanTransportTargets } from './lean-transport.ts';
import { metadataTargets } from './metadata.ts';
import { raftStoreTargets } from './raft-store.ts';
import { raftTargets } from './raft.ts';
import { recordTargets } from './records.ts';
import { replicationTargets } from './replication.ts';
import { requestTargets } from './requests.ts';
import { responseTargets } from './responses.ts';
import { schemaDataTargets } from './schema-data.ts';
import { securityTargets } from './security.ts';
import { shareTargets } from './share-groups.ts';
import { telemetryTargets } from './telemetry.ts';
import { toolTargets } from './tool-files.ts';

export const targets: readonly Target[] = [
  ...requestTargets,
  ...responseTargets,
  ...recordTargets,
  ...codecTargets,
  ...telemetryTargets,
  ...replicationTargets,
  ...leanTransportTargets,
  ...raftTargets,
  ...raftStoreTargets,
  ...controllerTargets,
  ...metadataTargets,
  ...coordinatorTargets,
  ...groupTargets,
  ...shareTargets,
  ...diskTargets,
  ...directoryTargets,
  ...configurationTargets,
  ...securityTargets,
  ...toolTargets,
  ...httpTargets,
  ...schemaDataTargets,
];
