/** The format of the files that `jackdaw apply` reads. It validates them, and generates docs/apply.schema.json. */
import { aclShape } from './acl-format.ts';
import { queueShape } from './queue-format.ts';
import { quotaShape } from './quota-format.ts';
import { converted, list, map } from './shapes.ts';
import { subjectShape } from './subject-format.ts';
import { topicShape } from './topic-format.ts';

const sections = {
  topics: list('Topics.', topicShape),
  queues: list('Job queues.', queueShape),
  acls: converted(list('ACLs.', aclShape), (items) => items.flat()),
  quotas: list('Client quotas.', quotaShape),
  subjects: list('Subjects of the schema registry.', subjectShape),
};

export const sectionNames = Object.keys(sections) as (keyof typeof sections)[];

export const fileShape = map({ description: 'The resources that `jackdaw apply` creates or changes.' }, sections);

export function fileJsonSchema(): string {
  const header = { $schema: 'https://json-schema.org/draft/2020-12/schema', title: 'Jackdaw resources' };
  return `${JSON.stringify({ ...header, ...fileShape.schema }, null, 2)}\n`;
}
