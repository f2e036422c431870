/**
 * `jackdaw acl allow`: creates ACLs that allow operations.
 */
import { addingCommand } from '../../access/add-acls.ts';

export const command = addingCommand('ALLOW');
