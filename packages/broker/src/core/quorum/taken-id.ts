/**
 * Formats and parses the reason with which a stream is ended when its node id is already in use. The reason contains the
 * address of the id's holder, which the rejected node verifies with a ping.
 */
const text = 'its node.id is taken by the node at ';

export function idTakenBy(address: string): Error {
  return new Error(`${text}${address}`);
}

/** Returns the holder's address, or null if the stream ended for another reason. */
export function holderNamedIn(reason: string): string | null {
  const at = reason.indexOf(text);
  const [address = ''] = at < 0 ? [] : reason.slice(at + text.length).split(/\s/, 1);
  return address === '' ? null : address;
}
