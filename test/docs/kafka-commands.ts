/** Prints the manual's commands for Kafka's own tools, one per line. test/clients/java/manual.sh runs them. */
import { blocksOf, commandsOf, pages } from './manual.ts';

for (const { text } of pages.flatMap(blocksOf).flatMap(commandsOf)) if (text.startsWith('kafka-')) console.log(text);
