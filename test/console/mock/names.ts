/** Generates the mock cluster's topic names. */
export const nouns = ['orders', 'payments', 'shipments', 'invoices', 'clicks', 'sensors', 'emails', 'logins', 'prices', 'stock'];
export const areas = ['shop', 'billing', 'warehouse', 'search', 'iot', 'audit'];

export function nameOf(index: number): string {
  if (index === 0) return 'orders';
  return `${areas[index % areas.length]}.${nouns[index % nouns.length]}.${String(index).padStart(4, '0')}`;
}
