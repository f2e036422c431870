/**
 * Starts an in-memory registry with the real schema formats and a stand-in for the worker thread.
 */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import * as schemas from '@jackdaw/schemas';
import { SchemaWorker } from '../src/schema-work.ts';
import { MemoryBrokers } from './memory-brokers.ts';

export interface Version {
  readonly subject: string;
  readonly id: number;
  readonly version: number;
  readonly schema: string;
  readonly metadata?: object;
  readonly ruleSet?: object;
  readonly references?: readonly object[];
}

const formats: schemas.Formats = {
  formats: [schemas.avroFormat, schemas.jsonSchemaFormat, schemas.protobufFormat],
  storedFormats: [schemas.storedAvroFormat, schemas.storedJsonSchemaFormat, schemas.storedProtobufFormat],
};

export async function startRegistry(context: TestContext, count = 1): Promise<MemoryBrokers> {
  const brokers = await MemoryBrokers.start(count, new SchemaWorker(formats), formats);
  context.after(async () => {
    await brokers.close();
    assert.deepEqual(brokers.calls.errors, []);
  });
  return brokers;
}

/** Sends a POST that must succeed and return a version. */
export async function post(brokers: MemoryBrokers, path: string, body: object): Promise<Version> {
  const response = await brokers.request('POST', path, { body });
  assert.equal(response.status, 200, JSON.stringify(response.body));
  return response.body as Version;
}

export function register(brokers: MemoryBrokers, subject: string, body: object): Promise<Version> {
  return post(brokers, `/subjects/${subject}/versions`, body);
}
