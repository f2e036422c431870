/** Polling and child processes for Jackdaw's own tests and benchmarks. It imports no other package, and is never shipped. */
export { brokerCommand, environmentWithout, jackdawBin, type LaunchCommand } from './broker-command.ts';
export { adopt, cleanUpOnExit, keepDirectory, makeDirectory, removeDirectory } from './cleanup.ts';
export { skipWithoutSecondLoopback } from './loopback.ts';
export { partOf } from './part.ts';
export { RestartableProcess, type Crash } from './restartable-process.ts';
export { TestProcess, type Ended } from './test-process.ts';
export { HopelessError, retryUntil, until, untilWith, WaitTimeoutError } from './until.ts';
