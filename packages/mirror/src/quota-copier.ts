/**
 * Copies the source's client quotas. A quota may belong to an application that has moved, so after the first promotion only the
 * values that change at the source are copied, and after the last one none are. A change in this cluster therefore lasts.
 */
import { listQuotas, quotaEntityText, type EntityQuotas } from '@jackdaw/client';
import { needingClusterAcl } from './source-denials.ts';
import type { SyncContext } from './topic-sync.ts';

export class QuotaCopier {
  /** The source's values in the previous round, by entity, or null before the first round on this broker. */
  #previous: ReadonlyMap<string, EntityQuotas['values']> | null = null;

  async copy({ source, target, definition: { name } }: SyncContext): Promise<void> {
    const quotas = await needingClusterAcl('DESCRIBE_CONFIGS', listQuotas(source));
    if (target.promotedTopicsOf(name).length === 0) await target.setQuotas(quotas);
    else if (target.copiesOf(name).length > 0) await target.setQuotas(quotas.flatMap((one) => this.#changesOf(one)));
    this.#previous = new Map(quotas.map(({ entity, values }) => [quotaEntityText(entity), values]));
  }

  #changesOf({ entity, values }: EntityQuotas): EntityQuotas[] {
    if (this.#previous === null) return [];
    const before = this.#previous.get(quotaEntityText(entity));
    const changed = Object.entries(values).filter(([key, value]) => before?.[key] !== value);
    return changed.length === 0 ? [] : [{ entity, values: Object.fromEntries(changed) }];
  }
}
