/** Tests the manifest's format and changes, and the keys of objects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  claimManifest,
  clusterPrefixOf,
  decodeManifest,
  divergenceOf,
  encodeManifest,
  endOfEpoch,
  isOrphan,
  joinEpochs,
  parsePieceKey,
  pieceKeyOf,
  tierEndOf,
  TierFormatError,
  withoutRetired,
  withPiece,
  withStart,
  type LeaderLog,
  type Manifest,
} from '../src/index.ts';
import { logOf, manifestOf, pieceOf } from './manifests.ts';

const writer = logOf([1, 0], [3, 150]);
const threePieces = manifestOf(writer, pieceOf(0, 100), pieceOf(100, 200), pieceOf(200, 300));
const claim = (found: Manifest, log: LeaderLog): Manifest => claimManifest(found, log, divergenceOf(found, log));
const rangesOf = ({ pieces }: Manifest): string => pieces.map(({ baseOffset, endOffset }) => `${baseOffset}-${endOffset}`).join();

test('arrival times survive encoding, and add nothing to a manifest that has none', () => {
  const plain = withPiece(threePieces, pieceOf(300, 400), writer);
  const late = withPiece(threePieces, pieceOf(300, 400, { arrivalMs: 900 }), writer);
  assert.deepEqual(decodeManifest(encodeManifest(late)), late);
  assert.equal(encodeManifest(late).length - encodeManifest(plain).length, 8 * late.pieces.length);
});

test('a manifest survives encoding, and every flipped bit or missing byte is detected', () => {
  const manifest = withStart(withPiece(threePieces, pieceOf(300, 400, { maxTimestamp: 2 ** 63 }), writer), 120, writer);
  const bytes = encodeManifest(manifest);
  assert.deepEqual(decodeManifest(bytes), manifest);
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const flipped = Uint8Array.from(bytes, (byte, i) => (i === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
    assert.throws(() => decodeManifest(flipped), TierFormatError);
  }
  for (let size = 0; size < bytes.length; size++) assert.throws(() => decodeManifest(bytes.subarray(0, size)), TierFormatError);
});

test('repeating a change has no effect', () => {
  assert.equal(withPiece(threePieces, pieceOf(200, 300), writer), threePieces);
  assert.equal(withStart(threePieces, 0, writer), threePieces);
  assert.equal(withoutRetired(threePieces, [pieceOf(0, 100)]), threePieces);
});

test('a higher start offset retires only the pieces that end at or below it', () => {
  const manifest = withStart(threePieces, 199, writer);
  assert.equal(rangesOf(manifest), '100-200,200-300');
  assert.deepEqual(manifest.retired, [{ baseOffset: 0, uploadId: 7, sizeBytes: 1_100, retiredAtMs: 1_000, isDiverged: false }]);
  assert.deepEqual(manifest.epochs, [{ epoch: 3, startOffset: 150 }]);
  assert.deepEqual(withoutRetired(manifest, manifest.retired).retired, []);
});

test('a piece whose records were deleted during its upload is retired at once', () => {
  const manifest = withPiece(withStart(threePieces, 450, writer), pieceOf(300, 400), writer);
  assert.deepEqual([manifest.pieces.length, manifest.retired.length, tierEndOf(manifest)], [0, 4, 450]);
});

test('H3: a cleanly elected leader keeps every piece, and the epochs that its log has forgotten', () => {
  const manifest = claim(threePieces, logOf([3, 250], [4, 320]));
  assert.deepEqual(manifest, { ...threePieces, leaderEpoch: 4 });
});

test('H3: an uncleanly elected leader retires the records beyond its log', () => {
  const manifest = claim(threePieces, logOf([1, 50], [4, 130]));
  assert.equal(rangesOf(manifest), '0-100,100-130');
  assert.deepEqual([manifest.pieces[1]?.isTruncated, tierEndOf(manifest)], [true, 130]);
  assert.deepEqual(
    manifest.retired.map(({ baseOffset, isDiverged }) => [baseOffset, isDiverged]),
    [[200, true]],
  );
  assert.deepEqual(manifest.epochs, [{ epoch: 1, startOffset: 0 }]);
});

test('H3: divergence is found where an epoch is longer in the log than in the tier', () => {
  assert.equal(divergenceOf(threePieces, logOf([1, 0], [4, 400])), 150);
  assert.equal(divergenceOf(threePieces, logOf([1, 0], [2, 120], [4, 400])), 120);
});

test('H3: the start offset of a lost branch does not hide the records that replaced it', () => {
  const deleted = withStart(threePieces, 280, writer);
  const manifest = claim(deleted, logOf([1, 0], [4, 40], [5, 600]));
  assert.deepEqual([manifest.startOffset, tierEndOf(manifest), manifest.pieces], [40, 40, []]);
});

test('H3: records below the local start offset are never given up, even if the epochs contradict each other', () => {
  assert.equal(rangesOf(claim(threePieces, logOf([2, 200], [4, 400]))), '0-100,100-200');
});

test("H3: a manifest of the leader's own epoch or a later one keeps only the records that have left the disk", () => {
  assert.equal(rangesOf(claim(threePieces, logOf([1, 120], [3, 150]))), '0-100,100-120');
  const manifest = claim(withStart(threePieces, 280, writer), logOf([1, 50], [2, 150]));
  assert.deepEqual([manifest.leaderEpoch, manifest.startOffset, tierEndOf(manifest)], [2, 50, 50]);
});

test('an epoch that the log has forgotten ends where the tier says', () => {
  const epochs = joinEpochs(threePieces.epochs, logOf([3, 250], [6, 320]).epochs);
  assert.deepEqual(
    [0, 1, 2, 3].map((epoch) => Object.values(endOfEpoch(epochs, epoch))),
    [
      [0, 0],
      [1, 150],
      [1, 150],
      [3, 320],
    ],
  );
});

test('an unnamed piece is an orphan only if the manifest accounts for its offset', () => {
  const manifest = withPiece(withStart(threePieces, 120, writer), pieceOf(400, 500), writer);
  const unnamed = [0, 100, 250, 300, 500].map((baseOffset) => isOrphan(manifest, { baseOffset, uploadId: 8 }));
  assert.deepEqual(unnamed, [true, true, true, false, false]);
  for (const piece of [...manifest.pieces, ...manifest.retired]) assert.equal(isOrphan(manifest, piece), false);
});

test('a piece key is parsed back, and a cluster id cannot leave its folder', () => {
  const id = { baseOffset: 4097, uploadId: 0xabc };
  assert.equal(pieceKeyOf('p/', id), 'p/00000000000000004097-000000000abc.piece');
  assert.deepEqual(parsePieceKey('p/', pieceKeyOf('p/', id)), id);
  assert.equal(parsePieceKey('p/', 'p/manifest'), null);
  assert.equal(clusterPrefixOf('../a!'), '!2e!2e!2fa!21/');
});
