/** The names of the broker's client workarounds. docs/reference/client-workarounds.md describes each of them. */

export const workaroundNames = [
  'kafkajs-rejoin',
  'kafkajs-generation',
  'kafkajs-loading',
  'kafkajs-metadata',
  'kafkajs-seek',
  'kafkajs-forward',
  'kafkajs-resend',
  'kafka-go-batches',
  'sarama-metadata',
  'platformatic-sessions',
  'platformatic-listing',
  'platformatic-redirect',
  'librdkafka-listing',
  'librdkafka-silence',
  'librdkafka-transactions',
  'librdkafka-restart',
  'librdkafka-offset-fetch',
  'librdkafka-telemetry',
  'dotnet-group-listing',
] as const;

export type WorkaroundName = (typeof workaroundNames)[number];
