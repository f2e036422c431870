/** Metric families for the schema registry. A broker exports them once it has loaded the registry. */
import type { RegistryStats } from '@jackdaw/registry';
import { gauge, type Family } from '../../runtime/metrics/family.ts';

export function registryFamilies({ registrations, subjects, schemas }: RegistryStats): Family[] {
  const committed = 'New schema versions that this broker has committed';
  return [
    { ...gauge('jackdaw_registry_registrations_total', committed, () => registrations), type: 'counter' },
    gauge('jackdaw_registry_subjects', 'Subjects, including soft-deleted ones', () => subjects),
    gauge('jackdaw_registry_schemas', 'Distinct schemas across all subjects', () => schemas),
  ];
}
