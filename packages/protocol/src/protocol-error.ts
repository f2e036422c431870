/**
 * The error for violations of the wire format.
 *
 * This package's readers and writers throw it. The connection's owner catches it, logs one line and closes that connection
 * (architecture rule 3), because nothing after a bad length on a stream can be trusted. A Kafka error code, in contrast, is a
 * value in a well-formed response.
 */

/** Thrown for a malformed message or a value that cannot be encoded. It closes one connection and never stops the broker. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}
