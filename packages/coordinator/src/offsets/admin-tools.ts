/** Tells an operator's reset from a consumer's commit, which look the same on the wire. */

/** Whether the client id is the default one of a tool that resets offsets. */
export function isAdminTool(clientId: string): boolean {
  return clientId === 'jackdaw-console' || clientId === 'jackdaw-cli' || clientId.startsWith('adminclient-');
}
