/**
 * The state machine of a mirrored topic.
 *
 *     mirroring ──promote──► draining ──finish──► finishing ──complete──► promoted
 *         ▲                     │
 *         └───────cancel────────┘
 *
 * `promoteNow` leads from the first three states to `promoting`, and `complete` from there to `promoted`. From `finishing` on, a
 * partition may have an end marker at an offset that the source can still use, so there is no way back.
 */
import type { MirrorAction, MirrorTopicState } from '@jackdaw/protocol';
import { apiError, type ApiError } from '../controller/api-error.ts';
import { mirrorNameKey, mirrorStateKey, mirrorTopicConfigs, mirrorTopicKeys } from './mirror-configs.ts';
import type { MirrorTopic } from './mirror-image.ts';

/** The next state for each action. A missing entry is an error, and an unchanged state makes a retry harmless. */
const transitions: Readonly<Record<MirrorAction, Partial<Record<MirrorTopicState, MirrorTopicState>>>> = {
  promote: { mirroring: 'draining', draining: 'draining', finishing: 'finishing', promoting: 'promoting', promoted: 'promoted' },
  promoteNow: {
    mirroring: 'promoting',
    draining: 'promoting',
    finishing: 'promoting',
    promoting: 'promoting',
    promoted: 'promoted',
  },
  cancel: { mirroring: 'mirroring', draining: 'mirroring' },
  finish: { draining: 'finishing', finishing: 'finishing', promoting: 'promoting', promoted: 'promoted' },
  complete: { finishing: 'promoted', promoting: 'promoted', promoted: 'promoted' },
};

export function nextMirrorState({ name, state }: MirrorTopic, action: MirrorAction): MirrorTopicState | ApiError {
  const next = transitions[action][state];
  if (next !== undefined) return next;
  if (action !== 'cancel') return apiError('INVALID_REQUEST', `Cannot ${action} the promotion of topic ${name}: it is ${state}.`);
  return apiError(
    'INVALID_REQUEST',
    `The promotion of topic ${name} can no longer be cancelled, because it is ${state}. Delete the topic to copy it again.`,
  );
}

const actionsByConfig: ReadonlyMap<string, MirrorAction> = new Map([
  ['mirroring', 'cancel'],
  ['finishing', 'promote'],
  ['promoting', 'promoteNow'],
]);

/** Returns the action that a change of `mirror.topic.state` requests. A null value deletes the config. */
export function actionOfStateConfig(value: string | null): MirrorAction | null {
  return actionsByConfig.get(value?.trim() ?? 'mirroring') ?? null;
}

/**
 * Validates a client's changes to a topic's `mirror.*` configs. Only the state can change, because a topic that stops being a
 * copy without its end marker keeps the source's producer state, and would discard new records as duplicates.
 */
export function checkMirrorTopicConfigs(
  topicName: string,
  topic: MirrorTopic | undefined,
  changes: ReadonlyMap<string, string | null>,
): ApiError | null {
  const isCopy = topic !== undefined && topic.state !== 'promoted';
  const before = isCopy ? mirrorTopicConfigs(topic) : new Map<string, string>();
  const changed = mirrorTopicKeys.filter((key) => changes.has(key) && (changes.get(key) ?? '') !== (before.get(key) ?? ''));
  if (changed.length === 0) return null;
  if (!isCopy) {
    // Repeating the request that promoted a topic is harmless.
    if (topic !== undefined && changed.every((key) => key === mirrorStateKey)) return null;
    return apiError(
      'INVALID_CONFIG',
      `Cannot set ${changed.join(', ')}, because topic ${topicName} is not mirrored. A mirror creates its own topics.`,
    );
  }
  const fixedKey = changed.includes(mirrorNameKey) ? mirrorNameKey : changed.find((key) => key !== mirrorStateKey);
  if (fixedKey !== undefined) {
    return apiError(
      'INVALID_CONFIG',
      `Cannot change or delete ${fixedKey} while mirror ${topic.mirror} copies topic ${topicName}. Keep its value in the ` +
        'request, or run jackdaw mirror promote first.',
    );
  }
  const action = actionOfStateConfig(changes.get(mirrorStateKey) ?? null);
  const next = action === null ? null : nextMirrorState(topic, action);
  return typeof next === 'string' ? null : next;
}
