/** Tells an operator's reset from a consumer's commit, which look the same on the wire. */
import { restoreClientId } from '@jackdaw/protocol';

/** Whether the client id is the default one of a tool that resets offsets. */
export function isAdminTool(clientId: string): boolean {
  return ['jackdaw-console', 'jackdaw-cli', restoreClientId].includes(clientId) || clientId.startsWith('adminclient-');
}
