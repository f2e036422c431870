/** The directory on disk belongs to another topic of the same name (A25). */
export class TopicIdMismatchError extends Error {
  override readonly name = 'TopicIdMismatchError';
  readonly expectedTopicId: string;
  readonly foundTopicId: string;

  constructor(directory: string, expectedTopicId: string, foundTopicId: string) {
    super(
      foundTopicId === ''
        ? `${directory} has no topic id, so any records in it are not served; if they belong to this topic, write ` +
            `"version: 0" and "topic_id: ${expectedTopicId}" as two lines to the stray's partition.metadata, ` +
            'and restore the stray'
        : `${directory} belongs to topic id ${foundTopicId}, not ${expectedTopicId}`,
    );
    this.expectedTopicId = expectedTopicId;
    this.foundTopicId = foundTopicId;
  }
}
