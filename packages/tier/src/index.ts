/**
 * The formats and rules of tiered storage: pieces, manifests, their keys, and what to upload and delete.
 *
 * The broker's half, which does the I/O, is `packages/broker/src/features/tier`.
 */
export { frameBytesOf, TierFormatError, trailerBytes } from './envelope.ts';
export { endOfEpoch, epochAt, epochsBetween, joinEpochs, type EpochStart } from './epoch-history.ts';
export { rewindManifest } from './rewind.ts';
export { lastGapOf, type TierGap } from './gaps.ts';
export {
  claimManifest,
  divergenceOf,
  isOrphan,
  withoutRetired,
  withPiece,
  withStart,
  type LeaderLog,
} from './manifest-changes.ts';
export {
  decodeManifest,
  encodeManifest,
  pieceIndexFor,
  tierEndOf,
  withArrival,
  type Manifest,
  type Piece,
  type PieceId,
  type RetiredPiece,
} from './manifest.ts';
export {
  clusterPrefixOf,
  heartbeatKeyOf,
  manifestKeyOf,
  parsePieceKey,
  partitionPrefixOf,
  pieceKeyOf,
  storeIdKeyOf,
  topicPrefixOf,
  uploadIdBound,
  type TopicGeneration,
} from './object-keys.ts';
export {
  decodeFooter,
  encodeFooter,
  footerBytesOf,
  maxBlockBytes,
  type AbortedRange,
  type Block,
  type PieceFooter,
  type PiecePlan,
} from './piece-footer.ts';
export { PieceIndexer } from './piece-indexer.ts';
export {
  abortedBetween,
  blockIndexFor,
  expectIntactBlock,
  footerOf,
  footerRangeOf,
  selectBatches,
  type BatchLimits,
  type ByteRange,
  type SelectedBatches,
} from './piece-read.ts';
export {
  deletablePieces,
  divergedRetentionMs,
  localStartOf,
  logStartOf,
  RetentionForecast,
  uploadEndOf,
  type LocalLog,
  type LocalSegment,
  type TierSettings,
} from './retention.ts';
