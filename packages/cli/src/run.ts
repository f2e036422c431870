/**
 * Parses a command line, runs the command, reports any failure and releases its resources.
 *
 * For commands with a graceful shutdown, the first Ctrl-C aborts the context's signal. For other commands, or on a second
 * Ctrl-C, the process exits immediately.
 */
import { maxTimerMs } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import { loadCodecs } from './load-codecs.ts';
import type { GlobalArgs } from './global-args.ts';
import { bareInvocation, invocationOf } from './invocation.ts';
import type { ConnectOptions, Context } from './command.ts';
import { describeFailure, exitCodes, failureLines, MissingName, UsageError, type ExitCode } from './failure.ts';
import { nearestName } from './input/suggest.ts';
import { parseDuration } from './input/quantities.ts';
import { outputFormats, Output, type OutputFormat, type TextSink } from './output/output.ts';
import { expectValidEncoding } from './input/argument-encoding.ts';
import { expectWritten, isBrokenPipe, openStdout } from './output/stdout.ts';
import { wantsColor } from './output/style.ts';
import { ParseFailure, parseCommandLine, type Selection } from './parser.ts';
import { connectionSettings, resolveBootstrap } from './settings.ts';
import { exampleHint, explainParseFailure } from './usage-errors.ts';

export function run(argv: readonly string[]): Promise<number> {
  return runSelected(argv, () => parseCommandLine(argv));
}

/** Runs the command that `select` finds in the arguments. `select` returns undefined if it has printed help instead. */
export async function runSelected(argv: readonly string[], select: () => Promise<Selection | undefined>): Promise<number> {
  let args: GlobalArgs | undefined;
  let open: OpenContext | undefined;
  try {
    expectValidEncoding(argv);
    const selection = await select();
    if (selection === undefined) return exitCodes.done;
    args = selection.args;
    open = openContext(selection);
    const code = await selection.command.run(args, open.context);
    await open.context.out.flush(open.context.signal);
    expectWritten(open.context.out.failure);
    return code ?? exitCodes.done;
  } catch (error) {
    return await report(error, { argv, args, context: open?.context });
  } finally {
    await open?.close();
  }
}

interface Failed {
  readonly argv: readonly string[];
  readonly args: GlobalArgs | undefined;
  readonly context: Context | undefined;
}

async function report(error: unknown, { argv, args, context }: Failed): Promise<ExitCode> {
  if (isBrokenPipe(error)) return exitCodes.done;
  // yargs rethrows an option converter's error as a YError with the same message.
  const wrong = error instanceof Error && error.name === 'YError' ? new ParseFailure(error.message, []) : error;
  const explained = wrong instanceof ParseFailure ? await explainParseFailure(wrong, argv) : wrong;
  const described = describeFailure(explained);
  const failure = explained instanceof MissingName ? { ...described, hint: exampleHint(argv) } : described;
  const out = context?.out ?? makeOutput(args, 'table');
  out.errorLines(failureLines(failure));
  if (args?.verbose === true && error instanceof Error)
    out.errorLines([error.stack ?? '', causeText(error)].filter((line) => line !== ''));
  return failure.exitCode;
}

function causeText(error: Error): string {
  return error.cause instanceof Error ? `caused by ${error.cause.stack ?? error.cause.message}` : '';
}

interface OpenContext {
  readonly context: Context;
  readonly close: () => Promise<void>;
}

function openContext({ args, hasGracefulShutdown, connect: connectSelected }: Selection): OpenContext {
  const settings = connectionSettings(args, process.env);
  // Requests carry this timeout as an int32, and sockets take no longer one either.
  const timeoutMs = Math.min(parseDuration(args.timeout, '--timeout'), maxTimerMs);
  if (timeoutMs < 1) throw new UsageError(`--timeout: "${args.timeout}" must be a positive duration`, 'the default is 30s');
  const stop = new AbortController();
  const onSignal = (): void => {
    if (stop.signal.aborted || !hasGracefulShutdown) process.exit(exitCodes.interrupted);
    stop.abort();
  };
  // When a terminal closes, both the kernel and the shell send SIGHUP. The second one must not force an immediate exit.
  const onHangup = (): void => {
    if (!stop.signal.aborted) onSignal();
  };
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  process.on('SIGHUP', onHangup);
  const outputClosed = new AbortController();
  const stdout = openStdout();
  const out = makeOutput(args, readFormat(args), stdout);
  if (!args.quiet) for (const warning of settings.warnings) out.warn(warning);
  const onOutputError = (error: Error): void => {
    out.recordFailure(error);
    outputClosed.abort();
  };
  stdout.on('error', onOutputError);
  for (const stream of [stdout, process.stderr]) {
    // Buffered output may still fail after the command has finished, which must not crash the process.
    if (!stream.listeners('error').includes(ignoreLateError)) stream.on('error', ignoreLateError);
  }
  let connecting: Promise<Cluster> | undefined;
  const connect = async (options: ConnectOptions): Promise<Cluster> => {
    const clientOptions = {
      ...settings.client,
      bootstrapServers: await resolveBootstrap(settings, process.env, (notice) => out.note(notice)),
      clientId: options.clientId ?? 'jackdaw-cli',
      deadlineMs: timeoutMs,
      requestTimeoutMs: timeoutMs,
      connectTimeoutMs: Math.min(timeoutMs, 10_000),
      connectAttemptDelayMs: Math.min(timeoutMs / 4, 500),
      ...(options.withCodecs === true ? { codecs: await loadCodecs() } : {}),
    };
    if (connectSelected !== undefined) return connectSelected(clientOptions, settings.properties);
    const { Cluster: ClusterClass } = await import('@jackdaw/client');
    return ClusterClass.connect({ ...clientOptions, rejectsOldClusters: options.acceptsOldCluster !== true });
  };
  const context: Context = {
    out,
    globals: args,
    bootstrap: settings.bootstrap,
    timeoutMs,
    env: process.env,
    // Node opens standard input on first use, and most commands do not read it.
    get stdin() {
      return process.stdin;
    },
    signal: stop.signal,
    outputClosed: outputClosed.signal,
    properties: settings.properties,
    connect: (options = {}) => (connecting ??= connect(options)),
  };
  const close = async (): Promise<void> => {
    process.off('SIGINT', onSignal);
    process.off('SIGTERM', onSignal);
    process.off('SIGHUP', onHangup);
    stdout.off('error', onOutputError);
    const cluster = await connecting?.catch(() => undefined);
    await cluster?.close();
    // After Ctrl-C, force an exit if output is still pending. A pipe that nobody reads would otherwise keep the process alive.
    if (stop.signal.aborted && out.isPending) setTimeout(() => process.exit(exitCodes.interrupted), drainTimeoutMs).unref();
  };
  return { context, close };
}

/** How long an interrupted command waits for its remaining output to be read. */
const drainTimeoutMs = 1_000;

const ignoreLateError = (): void => undefined;

function makeOutput(args: GlobalArgs | undefined, format: OutputFormat, stdout: TextSink = process.stdout): Output {
  const disabled = args?.color === false;
  const colorOf = (stream: NodeJS.WriteStream): boolean =>
    wantsColor({ disabled, isTTY: stream.isTTY === true, env: process.env });
  return new Output({
    format,
    isQuiet: args?.quiet ?? false,
    isVerbose: args?.verbose ?? false,
    stdout,
    stderr: process.stderr,
    call: args === undefined ? bareInvocation(process.env) : invocationOf(args, process.env),
    colorStdout: colorOf(process.stdout),
    colorStderr: colorOf(process.stderr),
  });
}

function readFormat(args: GlobalArgs): OutputFormat {
  const name = args.output ?? 'table';
  const format = outputFormats.find((candidate) => candidate === name);
  if (format !== undefined) return format;
  // In kcat and rpk, -o is the offset to consume from.
  if ('from-beginning' in args && /^(?:start|beginning|earliest|oldest|end|latest|newest|[+-]?\d+|@.+)$/.test(name))
    throw new UsageError(`--output: unknown format "${name}"`, `-o is the output format; did you mean --offset ${name}?`);
  const nearest = nearestName(name, outputFormats);
  throw new UsageError(
    `--output: unknown format "${name}"`,
    nearest === undefined ? `one of ${outputFormats.join(', ')}` : `did you mean ${nearest}?`,
  );
}
