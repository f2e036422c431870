/**
 * `jackdaw acl deny`: creates ACLs that deny operations. They take precedence over allow ACLs.
 */
import { addingCommand } from '../../access/add-acls.ts';

export const command = addingCommand('DENY');
