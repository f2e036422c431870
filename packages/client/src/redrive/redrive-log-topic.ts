/** The configs of the compacted topic that records which dead letters have been redriven. */

/** Small segments keep the log short, because compaction skips the active segment and every reader reads the whole log. */
export const redriveLogConfigs = { 'cleanup.policy': 'compact', 'segment.bytes': '1048576' } as const;
