/** What the CLI and the brokers must agree on to restore a topic. */

/**
 * The client id of `jackdaw restore --topic`. Only this client can write to a topic whose restore is incomplete. That keeps
 * applications from writing too early, and is no access control: any client with WRITE on the topic could use the id.
 */
export const restoreClientId = 'jackdaw-restore';
