/**
 * The undocumented members of a `node:zlib` stream that decode synchronously in steps, which no public function does. The codec
 * tests fail if a Node release changes them.
 */
export interface ZlibInternals {
  readonly _handle: ZlibHandle;
  /** The unused output space and the unread input after the last write, in bytes. */
  readonly _writeState: Uint32Array;
}

export interface ZlibHandle {
  onerror: (message: string, errno: number, code: string) => void;
  writeSync(
    flush: number,
    input: Uint8Array,
    inputStart: number,
    inputBytes: number,
    output: Uint8Array,
    outputStart: number,
    outputBytes: number,
  ): void;
  reset(): void;
  close(): void;
}
