/**
 * Scenarios for kafka-acls.
 */
import { aclSettings } from '../../responses/identities.ts';
import { oneBroker, type ClusterShape, type Scenario } from '../scenario.ts';
import { adminTool } from './admin-tool.ts';

const withAuthorizer: ClusterShape = { brokerIds: [1], settings: aclSettings };

const bobAndAlice =
  '--allow-principal User:Bob --allow-principal User:Alice --allow-host 198.51.100.0 --allow-host 198.51.100.1 ' +
  '--operation Read --operation Write --topic Test-topic';

export const aclScenarios: readonly Scenario[] = [
  {
    name: 'acls: add, list and remove',
    cluster: withAuthorizer,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-acls', normalize);
      await read('--list');
      await write('--add --allow-principal User:ANONYMOUS --cluster kafka-cluster');
      await read('--add --allow-principal User:ANONYMOUS --operation All --cluster');
      await write(`--add ${bobAndAlice}`);
      await write(
        '--add --allow-principal User:* --allow-host * --deny-principal User:BadBob --deny-host 198.51.100.3 ' +
          '--operation Read --topic Test-topic',
      );
      await write('--add --allow-principal User:Peter --allow-host 198.51.200.1 --producer --topic *');
      await write('--add --allow-principal User:Jane --producer --topic Test- --resource-pattern-type prefixed');
      await write('--add --allow-principal User:Bob --producer --topic Test-topic');
      await write('--add --allow-principal User:Bob --consumer --topic Test-topic --group Group-1');
      await write('--add --allow-principal User:app --producer --consumer --idempotent --topic a --group g --transactional-id t');
      await write('--add --allow-principal User:app --operation DescribeConfigs --operation ALTERCONFIGS --topic b --topic c');
      await write('--add --allow-principal User:app --operation CreateTokens --user-principal User:joe');
      await write('--add --allow-principal User:app --operation Describe --delegation-token *');
      await read('--list');
      await read('--list --topic Test-topic');
      await read('--list --topic *');
      await read('--list --topic Test-topic --resource-pattern-type match');
      await read('--list --topic Test- --resource-pattern-type any');
      await read('--list --cluster --group Group-1');
      await read('--list --principal User:Jane');
      await read('--list --principal User:nobody');
      await write(`--remove ${bobAndAlice} --force`);
      await write('--remove --allow-principal User:Jane --producer --topic Test- --resource-pattern-type Prefixed --force');
      await write('--remove --topic b --topic c --force');
      await read('--list');
      await write('--remove --topic Test-topic --resource-pattern-type match --force');
      await read('--list');
    },
  },
  {
    name: 'acls: errors',
    cluster: withAuthorizer,
    run: async (side) => {
      const { read } = adminTool(side, 'kafka-acls', normalize);
      // Without a terminal, Kafka's tool prints the question and then fails with a NullPointerException.
      const withoutReason = (stdout: string): string => normalize(stdout).replace(/(ACL command:).*/, '$1');
      await read(`--remove ${bobAndAlice}`, withoutReason);
      await read('--remove --topic a', withoutReason);
      const commandLines = [
        '--topic a',
        '--add --topic a',
        '--add --allow-principal User:Bob',
        '--add --allow-principal Bob --topic a',
        '--add --allow-principal User:Bob --topic a --operation Fly',
        '--add --allow-principal User:Bob --group g --operation Write',
        '--add --allow-principal User:Bob --topic a --resource-pattern-type match',
        '--add --allow-principal User:Bob --producer',
        '--add --allow-principal User:Bob --consumer --topic a',
        '--add --allow-principal User:Bob --producer --topic a --operation Read',
        '--list --allow-principal User:Bob',
        '--list --principal Bob',
      ];
      for (const commandLine of commandLines) await read(commandLine);
    },
  },
  {
    name: 'acls: a denied user of the other tools',
    cluster: withAuthorizer,
    run: async (side) => {
      const topics = adminTool(side, 'kafka-topics');
      const acls = adminTool(side, 'kafka-acls', normalize);
      await acls.write('--add --allow-principal User:ANONYMOUS --cluster');
      await topics.write('--create --topic locked');
      await acls.write('--add --allow-principal User:ANONYMOUS --operation Describe --topic locked --topic new');
      await acls.write('--add --deny-principal User:ANONYMOUS --operation Create --cluster');
      await topics.read('--create --topic new');
      await topics.read('--describe --topic locked');
      await topics.read('--alter --topic locked --partitions 2');
      await topics.read('--delete --topic locked');
      await adminTool(side, 'kafka-configs').read('--describe --topic locked');
    },
  },
  {
    name: 'acls: no authorizer',
    cluster: oneBroker,
    run: async (side) => {
      const { read } = adminTool(side, 'kafka-acls', normalize);
      await read('--list');
      await read('--add --allow-principal User:Bob --producer --topic a');
    },
  },
];

/**
 * Drops the stack trace after an error, and sorts the entries of each resource and then the resources. Kafka's order differs from
 * run to run, because it depends on the identity hash codes of enums.
 */
function normalize(stdout: string): string {
  const existing = /^Acl .* already exists\.\n/gm;
  return (sortedLines(stdout.match(existing)?.join('') ?? '') + stdout.replaceAll(existing, ''))
    .replace(/^(Error while executing ACL command: .*\n)[^]*/m, '$1')
    .replaceAll(/\t\(principal=.*\n(?:\t\(principal=.*\n)*/g, sortedLines)
    .replaceAll(/(?:^(?:Current|Adding) ACLs .*\n(?:.+\n)+\n)+/gm, (blocks) =>
      blocks
        .split(/(?<=\n\n)/)
        .sort()
        .join(''),
    );
}

function sortedLines(text: string): string {
  return text
    .split(/(?<=\n)/)
    .sort()
    .join('');
}
