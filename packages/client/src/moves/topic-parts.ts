/**
 * The one definition of what belongs to a topic.
 *
 * A restore and a mirror must each carry every part by default, or report an obstacle before they change anything. Each has a
 * table of the type `ForEachTopicPart`, so a new part does not compile until both handle it.
 */
export const topicParts = [
  /** The committed records, with their partitions, order, keys, headers and timestamps. */
  'records',
  /** The topic's own configs, including its delay and those that make it a schedule topic, a retry topic or a queue. */
  'configs',
  /** The retention and cleanup policy that the topic inherits from its brokers. */
  'inheritedRetention',
  /** `jackdaw.protected`, whether the topic sets it or inherits it. */
  'protection',
  /** The ACLs that apply to the topic and to its groups. */
  'accessRules',
  /** The schemas that its records refer to by id. */
  'schemas',
  /** The committed offsets of its consumer groups and streams groups, and the start offsets of its share groups. */
  'groupOffsets',
  /** The configs of those groups, such as a share group's dead-letter topic and isolation level. */
  'groupConfigs',
  /** The other topics of its queue, schedule or retries. See `companionsOf`. */
  'companions',
  /** The records of a schedule or retry topic that are still pending, with their due times. */
  'pendingRecords',
  /** A queue's unfinished jobs, and the list of its dead letters that have been redriven. */
  'jobStates',
] as const;

export type TopicPart = (typeof topicParts)[number];

/** A table with one entry for each part, which states how a restore or a mirror carries that part. */
export type ForEachTopicPart<Handling> = Readonly<Record<TopicPart, Handling>>;
