/** Test requests for group configs: every key with values inside and outside the brokers' limits, and the effect of a change. */
import {
  alterConfigsRequest,
  describeConfigsRequest,
  ErrorCode,
  incrementalAlterConfigsRequest,
  listConfigResourcesRequest,
  type Body,
  type describeConfigsResponse,
} from '@jackdaw/protocol';
import { question, type Question, type QuestionOptions } from '../question.ts';

const groupType = 32;
const operations = { set: 0, unset: 1, append: 2, subtract: 3, unknown: 9 };

type Change = readonly [name: string, value: string | null, operation?: keyof typeof operations];

function changed(resourceName: string, changes: readonly Change[], validateOnly = true) {
  const configs = changes.map(([name, value, operation = 'set']) => ({
    name,
    value,
    configOperation: operations[operation],
  }));
  return { resources: [{ resourceType: groupType, resourceName, configs }], validateOnly };
}

const described = (resourceName: string, configurationKeys: string[] | null = null) => ({
  resources: [{ resourceType: groupType, resourceName, configurationKeys }],
  includeSynonyms: true,
});

/** Values on both sides of each limit, and non-numeric values. */
const tried: readonly Change[] = [
  ...['44999', '45000', '60000', '60001', 'x', '', '-1', '2147483648', ' 50000 ', '5e4'].map((value): Change => [
    'consumer.session.timeout.ms',
    value,
  ]),
  ...['4999', '5000', '15000', '15001'].map((value): Change => ['consumer.heartbeat.interval.ms', value]),
  ...['-1', '0', '15000', '15001'].map((value): Change => ['consumer.assignment.interval.ms', value]),
  ['consumer.session.timeout.ms', null],
  ['consumer.session.timeout.ms', null, 'unset'],
  ['consumer.session.timeout.ms', '50000', 'append'],
  ['consumer.session.timeout.ms', '50000', 'subtract'],
  ['consumer.session.timeout.ms', '50000', 'unknown'],
  ['group.consumer.session.timeout.ms', '50000'],
  ['retention.ms', '50000'],
  ['retention.ms', null, 'unset'],
  ['', '1'],
];

const whenSet = (value: string): QuestionOptions => ({
  until: (response) => {
    const [result] = (response as Body<typeof describeConfigsResponse>).results;
    return result?.errorCode !== ErrorCode.NONE || result.configs[0]?.value === value;
  },
});
const someKeys = ['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms'];

export const groupConfigQuestions: readonly Question[] = [
  question(describeConfigsRequest, ['all of a group', described('configured')]),
  question(describeConfigsRequest, ['a group without a name', described('')]),
  question(describeConfigsRequest, ['a key that groups do not have', described('configured', ['retention.ms'])]),
  ...tried.map(([name, value, operation = 'set']) =>
    question(incrementalAlterConfigsRequest, [
      `${operation} ${name} ${value}`,
      changed('configured', [[name, value, operation]]),
    ]),
  ),
  ...[alterConfigsRequest, incrementalAlterConfigsRequest].flatMap((request) => [
    question(request, ['a group without a name', changed('', [['consumer.session.timeout.ms', '50000']])]),
    question(request, ['a group, too short', changed('configured', [['consumer.session.timeout.ms', '1']])]),
    question(request, [
      'a key of a group twice',
      changed('configured', [
        ['consumer.session.timeout.ms', '50000'],
        ['consumer.session.timeout.ms', '51000'],
      ]),
    ]),
    question(request, [
      'one good key of a group, one that is not',
      changed('configured', [
        ['consumer.session.timeout.ms', '50000'],
        ['consumer.heartbeat.interval.ms', '1'],
      ]),
    ]),
  ]),
  question(incrementalAlterConfigsRequest, [
    'sets two of a group',
    changed(
      'configured',
      [
        ['consumer.session.timeout.ms', '50000'],
        ['consumer.heartbeat.interval.ms', '6000'],
      ],
      false,
    ),
  ]),
  question(describeConfigsRequest, ['two of a group that are set', described('configured', someKeys)], whenSet('50000')),
  question(listConfigResourcesRequest, ['groups', { resourceTypes: [groupType] }], { versions: [1, 99] }),
  question(incrementalAlterConfigsRequest, [
    'unsets one of a group',
    changed('configured', [['consumer.session.timeout.ms', null, 'unset']], false),
  ]),
  question(describeConfigsRequest, ['one of a group that is unset', described('configured', someKeys)], whenSet('45000')),
  question(alterConfigsRequest, [
    'replaces all of a group',
    changed('configured', [['consumer.session.timeout.ms', '55000']], false),
  ]),
  question(describeConfigsRequest, ['all of a group, replaced', described('configured', someKeys)], whenSet('55000')),
  question(alterConfigsRequest, ['removes all of a group', changed('configured', [], false)]),
  question(describeConfigsRequest, ['a group without configs again', described('configured', someKeys)], whenSet('45000')),
];
