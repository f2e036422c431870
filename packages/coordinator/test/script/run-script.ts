/** Runs script commands from a test, for the tests that check single results instead of a whole transcript. */
import assert from 'node:assert/strict';
import { consumerCommands } from './consumer-commands.ts';
import { groupCommands } from './group-commands.ts';
import { offsetCommands } from './offset-commands.ts';
import { parseCommand } from './parse.ts';
import { worldCommands } from './world-commands.ts';
import type { World } from './world.ts';

const commands = new Map([...consumerCommands, ...groupCommands, ...offsetCommands, ...worldCommands]);

/** Runs script commands that are separated by semicolons, and returns the responses. */
export function run(world: World, script: string): string {
  world.output = [];
  for (const command of script.split('; ').map(parseCommand)) (commands.get(command.verb) ?? assert.fail())(world, command);
  return world.output.filter((line) => !line.startsWith('  log')).join('; ');
}
