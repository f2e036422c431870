/** The series that are kept from a push. The decoding thread writes them as JSON, and they are parsed only on request. */
import { utf8Decode } from '@jackdaw/base';
import type { SeriesKind } from '@jackdaw/protocol';

export type Label = readonly [name: string, value: string];

/** The value is null if it is not finite. */
export type Series = readonly [name: string, labels: readonly Label[], kind: SeriesKind, value: number | null];

interface RetainedSeries {
  readonly attributes: readonly Label[];
  readonly series: readonly Series[];
}

export function parseSeries(encodedSeries: Uint8Array): RetainedSeries {
  return JSON.parse(utf8Decode(encodedSeries)) as RetainedSeries;
}
