/**
 * Writes a record to the broker whose address is the argument, and reads it back. The Testcontainers drivers run this program.
 */
import { expectRecords, writeRecord } from './records.ts';

const [address = ''] = process.argv.slice(2);
await writeRecord(address, 'greetings', 'hello');
await expectRecords(address, 'greetings', ['hello']);
