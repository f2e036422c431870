/** The mock cluster's ACLs, users and quotas. */
import type { AclRow, QuotaRow, UserRow } from '@jackdaw/console';
import { hostile } from './hostile.ts';

export const acls: AclRow[] = Array.from({ length: 9 }, (_none, index) => ({
  principal: `User:${index < 3 ? hostile(index) : 'anna'}`,
  host: index % 2 === 0 ? '*' : '10.0.0.7',
  operation: 'read',
  permission: index % 4 === 3 ? 'deny' : 'allow',
  resourceType: 'topic',
  resourceName: `orders-${index}`,
  patternType: index % 2 === 0 ? 'literal' : 'prefixed',
}));
export const users: UserRow[] = ['anna', 'billing', hostile(0)].map((name) => ({
  name,
  mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'],
}));
export const quotas: QuotaRow[] = [
  { entity: { user: 'anna' }, quotas: { producer_byte_rate: 10_485_760, request_percentage: 50 } },
  { entity: { 'client-id': null }, quotas: { consumer_byte_rate: 52_428_800 } },
];
