/** Works out what a user may do with a queue. Its jobs are in several topics, and an ACL on a prefix may cover only some. */
import { jobStates, queueNames, type JobState } from '@jackdaw/client';
import { redriveLogOf, type AclOperationName } from '@jackdaw/protocol';
import type { QueueDetail } from '../contract.ts';
import type { Call } from '../http/call.ts';

type QueueCall = Pick<Call, 'host' | 'rights' | 'name'>;
type QueueAccess = Pick<QueueDetail, 'rights' | 'canAddJobs' | 'readableStates' | 'alterableStates' | 'accessWarning'>;

export function accessOf(call: QueueCall): QueueAccess {
  const { rights, name } = call;
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(name);
  const redriveLog = redriveLogOf(deadLetterTopic);
  const may = (operation: AclOperationName, one: string): boolean => rights.on('TOPIC', one, operation);
  const topicOf = (state: JobState): string =>
    state === 'dead' ? deadLetterTopic : state === 'delayed' || state === 'repeating' ? scheduleTopic : topic;
  const unreadable = unreadableTopicsOf(call);
  const readableStates = [...jobStates, 'finished' as const].filter(
    (state) => may('READ', topic) && !unreadable.includes(topicOf(state)),
  );
  const isAllowed = {
    'alter-jobs': may('READ', topic) && rights.on('GROUP', groupId, 'READ'),
    pause: rights.on('GROUP', groupId, 'ALTER_CONFIGS'),
    delete:
      [topic, scheduleTopic, deadLetterTopic, redriveLog].every((one) => may('DELETE', one)) &&
      rights.on('GROUP', groupId, 'DELETE') &&
      rights.on('GROUP', groupId, 'ALTER_CONFIGS'),
  };
  const mayAlter = new Map([
    [topic, true],
    [scheduleTopic, may('WRITE', scheduleTopic)],
    [deadLetterTopic, may('WRITE', redriveLog)],
  ]);
  return {
    rights: (['alter-jobs', 'pause', 'delete'] as const).filter((right) => isAllowed[right]),
    canAddJobs: may('WRITE', topic),
    readableStates,
    alterableStates: readableStates.filter(
      (state) => state !== 'finished' && isAllowed['alter-jobs'] && mayAlter.get(topicOf(state)) === true,
    ),
    ...(may('READ', topic) && unreadable.length > 0 && { accessWarning: warningOf(name, unreadable) }),
  };
}

/** Returns the schedule topic and the dead-letter topic, if the user may not list their jobs. */
export function unreadableTopicsOf({ host, rights, name }: QueueCall): string[] {
  const { scheduleTopic, deadLetterTopic } = queueNames(name);
  const redriveLog = redriveLogOf(deadLetterTopic);
  const canReadLog = rights.on('TOPIC', redriveLog, host.cluster().topicByName(redriveLog) === null ? 'DESCRIBE' : 'READ');
  return [
    ...(rights.on('TOPIC', scheduleTopic, 'READ') ? [] : [scheduleTopic]),
    ...(rights.on('TOPIC', deadLetterTopic, 'READ') && canReadLog ? [] : [deadLetterTopic]),
  ];
}

function warningOf(queue: string, unreadable: readonly string[]): string {
  const { scheduleTopic, deadLetterTopic } = queueNames(queue);
  const scheduled = `Delayed and repeating jobs are hidden, because they need READ on the topic ${scheduleTopic}.`;
  const dead =
    `Dead jobs are hidden, because they need READ on the topics ${deadLetterTopic} and ${redriveLogOf(deadLetterTopic)}. ` +
    'A team that owns a prefix also needs ACLs on that prefix with "dlq." in front.';
  return unreadable.map((topic) => (topic === scheduleTopic ? scheduled : dead)).join(' ');
}
