/**
 * `jackdaw mirror verify`: compares everything that a mirror selects with what this cluster has. It exits with 0 only if nothing
 * differs and everything could be checked.
 */
import { verifyMirror, type Verification } from '@jackdaw/mirror';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { flag } from '../../input/options.ts';
import { expectMirror } from '../../mirror/change-mirror.ts';
import { findingLines, reportProgress } from '../../mirror/findings.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .positional('topics', { type: 'string', array: true, describe: 'Only these topics, by their names in this cluster' })
      .option('deep', flag('Also read all records from both clusters and compare their checksums')),
  run: async (args, context) => {
    const { out } = context;
    const cluster = await context.connect({ withCodecs: true });
    await expectMirror(cluster, args.name);
    const verification = await verifyMirror(cluster, args.name, {
      topics: args.topics?.length === 0 ? undefined : args.topics,
      timeoutMs: context.timeoutMs,
      waitsForIdle: true,
      isDeep: args.deep,
      onProgress: (progress) => reportProgress(out, progress),
    });
    await out.sheet({
      data: verification,
      name: args.name,
      lines: (paint) => [
        ...findingLines(verification.findings, out, paint),
        paint(verification.isComplete ? 'good' : 'bad', summaryOf(verification)),
      ],
    });
    return verification.isComplete ? exitCodes.done : exitCodes.failed;
  },
});

function summaryOf({ mirror, isComplete, isDeep, compared, findings }: Verification): string {
  const count = (severity: string): number => findings.filter((one) => one.severity === severity).length;
  if (!isComplete) return `mirror ${mirror} is not complete: ${count('difference')} difference(s), ${count('unknown')} unknown`;
  const { topics, partitions, groups, acls, quotas } = compared;
  const items = `${topics} topic(s), ${partitions} partition(s), ${groups} group(s), ${acls} ACL(s) and ${quotas} quota(s)`;
  return `mirror ${mirror} is complete: ${items} match${isDeep ? ', and so do the records' : ''}`;
}
