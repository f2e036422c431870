/**
 * The gRPC options for inter-broker links, each with its reason. See docs/internals for the measurements.
 */
import type { ChannelOptions } from '@grpc/grpc-js';
import { largestBatchBytes } from '@jackdaw/metadata';
import type { ConnectLimits } from './connect-deadline.ts';

/** The allowance for message overhead around a batch. */
const envelopeBytes = 1024 * 1024;
/** The largest message that a peer may send: a push of one oversized batch, or a Raft snapshot chunk. */
export const maxMessageBytes = largestBatchBytes + envelopeBytes;

/** A peer that disappears without a FIN is detected after the keepalive time plus the timeout (F2). */
export const keepaliveTimeMs = 2_000;
export const keepaliveTimeoutMs = 2_000;

export const connectLimits: ConnectLimits = {
  // Long enough for the first TCP SYN retransmission, which comes after one second.
  connectMs: 1_500,
  firstByteMs: 5_000,
};

const common: ChannelOptions = {
  'grpc.max_receive_message_length': maxMessageBytes,
  'grpc.max_send_message_length': maxMessageBytes,
  'grpc.keepalive_time_ms': keepaliveTimeMs,
  'grpc.keepalive_timeout_ms': keepaliveTimeoutMs,
  'grpc.keepalive_permit_without_calls': 1,
};

/** Raft and controller traffic has its own connection, so that replication data never delays a heartbeat. */
export const controlChannelOptions: ChannelOptions = {
  ...common,
  'grpc.use_local_subchannel_pool': 1,
  // The default backoff grows to two minutes, so a restarted broker would appear dead for that long.
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  // Compose and many companies set http_proxy globally, but inter-broker traffic must not use a proxy.
  'grpc.enable_http_proxy': 0,
};

/** Replication traffic needs a large flow control window, or its throughput would be limited by latency. */
export const dataChannelOptions: ChannelOptions = {
  ...controlChannelOptions,
  'grpc-node.flow_control_window': 8 * 1024 * 1024,
};

export const serverOptions: ChannelOptions = {
  ...common,
  'grpc.max_concurrent_streams': 1_000,
};
