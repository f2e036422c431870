/** Adds the other topics of a queue, a schedule or a topic's retries to a restore, if the cluster has lost them too. */
import { expectDefined } from '@jackdaw/base';
import { companionsOf, findTopic } from '@jackdaw/client';
import { configResourceTypes, restoreIncompleteKey } from '@jackdaw/metadata';
import { planTopic, type RestorePlan } from './restore-plan.ts';

export async function planCompanions({ point, cluster, isCopy, topics, obstacles }: RestorePlan): Promise<void> {
  if (isCopy) return;
  const { image } = point;
  const [{ name: requested }] = topics;
  const catalog = new Map(
    Array.from(image.topicIdsByName.keys(), (name) => [name, image.overridesOf(configResourceTypes.topic, name)]),
  );
  const replaced = new Set<string>();
  for (const name of companionsOf(requested, catalog).topics) {
    if (name === requested) continue;
    const current = await findTopic(cluster, name);
    // Topics that share only a surviving companion, such as a dead-letter topic, were not lost together.
    if (current?.topicId === image.topicIdsByName.get(name) || catalog.get(name)?.has(restoreIncompleteKey) === true)
      catalog.delete(name);
    else if (current !== null) replaced.add(name);
  }
  for (const name of companionsOf(requested, catalog).topics) {
    if (replaced.has(name)) {
      obstacles.push({
        code: 'companion-replaced',
        message: `topic ${name} belongs with ${requested}, but the cluster has a new topic of that name, which lacks its records`,
        remedy: `stop the applications that create it, and delete it with \`jackdaw topic delete ${name}\``,
      });
    } else if (name !== requested) {
      topics.push(planTopic(point, expectDefined(image.topicByName(name), 'a companion is in the point'), name));
    }
  }
}
