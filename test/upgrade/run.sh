#!/usr/bin/env bash
# Tests a rolling upgrade of three brokers from the last release to this tree, under continuous writes. Afterwards, every record
# must be present exactly once and in order, and groups must resume from their committed offsets. Releases before 0.8.0 need a
# full stop, which stored-data.slow.test.ts covers.
#
#   run.sh [COMMIT]        the release to upgrade from; default: 0.8.0
#   run.sh COMMIT --tls    with mutual TLS between the brokers, all of which are also rolled back and upgraded again under load
#
# Exit codes: 0 passed, 1 failed, 77 skipped, with a line that says "SKIPPED:" and why (a shallow clone has no old release).
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
release=${1:-88a1cfc9e}
has_tls=false
[ "${2:-}" != --tls ] || has_tls=true
work=$(mktemp -d)
pids=(0 0 0 0)
producer=
queue_user=

skip() {
  echo "SKIPPED: $1" >&2
  exit 77
}

finish() {
  # `timeout` sends SIGTERM twice, and the second one would abort the cleanup.
  trap '' TERM
  local pid
  [ -z "$producer" ] || kill "$producer" 2> /dev/null || true
  [ -z "$queue_user" ] || kill "$queue_user" 2> /dev/null || true
  for pid in "${pids[@]}"; do [ "$pid" = 0 ] || kill -9 "$pid" 2> /dev/null || true; done
  wait 2> /dev/null || true
  rm -rf "$work"
}
trap finish EXIT

fail() {
  echo "FAIL  $1" >&2
  tail -n 5 "$work"/broker-*.log >&2
  exit 1
}

git -C "$root" cat-file -e "$release^{commit}" 2> /dev/null || skip "this clone does not have $release"
# shellcheck source=test/upgrade/build-release.sh
source "$root/test/upgrade/build-release.sh"
build_release "$release" "$work/old"
old=$work/old/packages/cli/bin/jackdaw.js
new=$root/packages/cli/bin/jackdaw.js
# `npm ci` builds only the bundles.
(cd "$work/old" && node_modules/.bin/tsc -b --noCheck packages/log)
node "$root/dist/test/upgrade/power-cut.js" "$work/old" 10
node "$root/dist/test/upgrade/crash-rollback.js" "$old"
# Later releases reject the configs that this test stores.
if [ "$(git -C "$root" rev-parse "$release")" = "$(git -C "$root" rev-parse 88a1cfc9e)" ]; then
  node "$root/dist/test/upgrade/stored-configs.js" "$old"
fi
# These are too slow for the gate, which runs without --tls.
if $has_tls; then
  node "$root/dist/test/upgrade/lower-level.js" "$old"
  JACKDAW_FOLLOWER_PROGRAM=$old node --test --test-force-exit --test-name-pattern='hands over a backlog' \
    "$root/dist/test/upgrade/handover.slow.test.js"
fi
port=$((10000 + RANDOM % 500 * 20))
bootstrap=127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))
export JACKDAW_BOOTSTRAP_SERVER=$bootstrap
voters=1@127.0.0.1:$((port + 4)),2@127.0.0.1:$((port + 5)),3@127.0.0.1:$((port + 6))
latest_level=$(cd "$root" && node --input-type=module -e "import { supportedFeatures } from '@jackdaw/metadata';
  console.log(supportedFeatures.find(({ name }) => name === 'jackdaw.version').maxSupportedVersion)")
# shellcheck source=test/upgrade/features.sh
source "$root/test/upgrade/features.sh"

tls=()
if $has_tls; then
  (cd "$root" && node --input-type=module -e "import { writeFileSync } from 'node:fs';
    import { newAuthority, newCertificate } from '@jackdaw/client/security';
    const authority = newAuthority(Date.now());
    const own = newCertificate(authority, { name: 'broker', hosts: ['127.0.0.1'], nowMs: Date.now() });
    writeFileSync('$work/ca.pem', authority.certificate);
    writeFileSync('$work/broker.pem', own.key + own.certificate, { mode: 0o600 });")
  tls=(--set 'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL'
    --set ssl.keystore.type=PEM --set ssl.keystore.location="$work/broker.pem"
    --set ssl.truststore.type=PEM --set ssl.truststore.location="$work/ca.pem")
fi

# server PROGRAM ID COMMAND: becomes `jackdaw server COMMAND`, with the broker's config.
server() {
  exec node "$1" server "$3" --set node.id="$2" --set log.dirs="$work/data-$2" --set admin.port=-1 \
    --set controller.quorum.voters="$voters" \
    --set "listeners=PLAINTEXT://127.0.0.1:$((port + $2 - 1)),CONTROLLER://127.0.0.1:$((port + 3 + $2))" \
    --set min.insync.replicas=2 --set default.replication.factor=3 --set offsets.topic.num.partitions=3 \
    --set leader.imbalance.check.interval.seconds=1 --set schema.registry.port=$((port + 6 + $2)) \
    "${tls[@]}"
}

# start PROGRAM ID: starts the broker on its existing data.
start() {
  server "$1" "$2" start >> "$work/broker-$2.log" 2>&1 &
  pids[$2]=$!
}

in_sync() {
  local deadline=$((SECONDS + 60))
  while [ $SECONDS -lt $deadline ]; do
    if node "$new" cluster health --exit-code > "$work/health" 2>&1; then return 0; fi
    sleep 0.2
  done
  cat "$work/health" >&2
  fail "$1: the cluster is not healthy within a minute"
}

# restart PROGRAM ID WHAT: stops the broker cleanly, starts this program in its place, and waits until it is in sync.
restart() {
  kill "${pids[$2]}"
  wait "${pids[$2]}" || true
  start "$1" "$2"
  in_sync "broker $2 after its $3"
}

# level FEATURE: prints the finalized level of the feature, or 0 if it has none.
level() { node "$new" cluster features -o json | grep -A 1 "\"$1\"" | grep -o '"level": [0-9]*' | grep -o '[0-9]*' || echo 0; }

# new_member GROUP TOPIC: starts a KIP-848 consumer that prints its assigned partitions.
new_member() { node "$root/dist/test/upgrade/new-member.js" "$@"; }

for id in 1 2 3; do start "$old" $id; done
in_sync "$release"
level_before=$(level jackdaw.version)
checked=$(server "$new" 1 check-config 2>&1) || true
[[ $checked == *'cluster: this release can join it'* ]] || fail "check-config did not ask the cluster: $checked"
node "$old" topic create orders --partitions 1 --replication-factor 3 > /dev/null
node "$old" topic create many --partitions 6 --replication-factor 3 -c retention.ms=600000 > /dev/null
seq 1 500 | node "$old" produce many > /dev/null 2>&1
node "$new" consume many -g readers --from-beginning -n 200 > "$work/read-before" 2> "$work/consume.log" ||
  fail "a group cannot read: $(tail -n 1 "$work/consume.log")"
echo "ok    $release is running with two topics and a consumer group"
create_feature_data
echo "ok    $release has schemas, schedules, a share group and a mirror"
node "$root/dist/test/upgrade/queue.js" "$work/old" "$work/upgraded" > "$work/queue.log" 2>&1 &
queue_user=$!
until grep -q '^ready$' "$work/queue.log"; do
  kill -0 "$queue_user" 2> /dev/null || fail "a queue cannot be used: $(cat "$work/queue.log")"
  sleep 0.2
done
echo "ok    $release has a queue, with workers of both releases"

# Write continuously throughout the rolling restart.
(for i in $(seq 1 100000); do [ ! -e "$work/stop" ] || break; echo "$i"; sleep 0.01; done) |
  node "$new" produce orders --timeout 60s > "$work/produce.log" 2>&1 &
producer=$!
for id in 3 2 1; do
  restart "$new" $id upgrade
  echo "ok    broker $id is upgraded; $((id - 1)) broker(s) still run $release"
  if [ $id -gt 1 ]; then
    node "$new" cluster features upgrade > "$work/features" 2>&1 || true
    if [ "$(level jackdaw.version)" != "$level_before" ]; then
      fail "the feature level was raised although $((id - 1)) broker(s) run $release"
    fi
  fi
done
if $has_tls; then
  for id in 1 2 3; do restart "$old" $id rollback; done
  for id in 1 2 3; do restart "$new" $id 'second upgrade'; done
  echo "ok    all brokers were rolled back to $release and upgraded again, with TLS"
fi
touch "$work/stop"
wait "$producer" || fail "a record was not acknowledged: $(tail -n 2 "$work/produce.log")"
producer=

node "$new" consume orders --from-beginning --exit > "$work/records" 2> /dev/null
count=$(wc -l < "$work/records")
[ "$count" -gt 100 ] || fail "only $count records were written"
diff -q "$work/records" <(seq 1 "$count") > /dev/null || fail 'records are missing, repeated or out of order'
echo "ok    $count records written during the upgrade are present exactly once and in order"
node "$new" consume many -g readers -n 300 --timeout-ms 20000 > "$work/read-after" 2> /dev/null || true
diff <(sort -n "$work/read-before" "$work/read-after") <(seq 1 500) > /dev/null ||
  fail 'the group did not resume from its committed offsets'
echo 'ok    the group resumed from its committed offsets'
node "$new" topic config get many retention.ms -o json | grep -q 600000 || fail 'a topic has lost its configuration'

# A rollback must work until the feature levels are raised.
for program in "$old" "$new"; do
  restart "$program" 3 'rollback or second upgrade'
  if [ "$program" = "$old" ]; then check_mixed_mirror; fi
done
echo "ok    broker 3 was rolled back to $release and upgraded again"

check_feature_data
node "$new" cluster features upgrade > "$work/features" 2>&1 || fail "the feature level cannot be raised: $(cat "$work/features")"
[ "$(level jackdaw.version)" = "$latest_level" ] || fail "the feature level was not raised to $latest_level"
in_sync 'after the feature level was raised'
echo "ok    the feature level stayed at $level_before while releases were mixed, and is $latest_level after the upgrade"
touch "$work/upgraded"
wait "$queue_user" || fail "the queue: $(cat "$work/queue.log")"
queue_user=
echo "ok    the queue ran $(tail -n 1 "$work/queue.log") during the upgrade, and works with both libraries"
check_mirror_with_old_cli
echo within | node "$new" produce many --transactional-id early > "$work/within" 2>&1 ||
  fail "a transaction failed: $(cat "$work/within")"
node "$new" consume many --from-beginning --exit --isolation-level read_committed 2> /dev/null | sort -n > "$work/committed"
diff "$work/committed" <(echo within && seq 1 500) > /dev/null ||
  fail 'read_committed did not return both the old records and the transactional one'
echo 'ok    transactions work after the upgrade, and older records are still readable'
given=$(new_member readers many) || fail "a KIP-848 consumer cannot join: $given"
[ "$given" = '0 1 2 3 4 5' ] || fail "the KIP-848 consumer was assigned unexpected partitions: $given"
node "$new" consume many -g readers -n 1 --timeout-ms 20000 > "$work/read-later" 2> /dev/null || true
[ "$(cat "$work/read-later")" = within ] || fail "the group did not resume from its committed offsets: $(cat "$work/read-later")"
echo 'ok    classic and KIP-848 consumers can use a group created before the upgrade'
node "$new" topic create later --partitions 3 --replication-factor 3 > /dev/null
echo 'ok    topic configs are preserved, and new topics can be created'

# A rollback must now be rejected, because the old release cannot read the new data.
if [ "$level_before" -lt "$latest_level" ]; then
  kill "${pids[3]}"
  wait "${pids[3]}" || true
  start "$old" 3
  # The old broker stops at the first record that it does not know (F15), unless the controller rejects it first.
  rejection='the registration of broker 3: UNSUPPORTED_VERSION|unknown metadata record type'
  for _ in $(seq 150); do
    if grep -qE "$rejection" "$work/broker-3.log"; then break; fi
    sleep 0.2
  done
  grep -qE "$rejection" "$work/broker-3.log" ||
    fail "a broker of $release was not rejected after the feature level was raised"
  kill -9 "${pids[3]}" 2> /dev/null || true
  wait "${pids[3]}" 2> /dev/null || true
  start "$new" 3
  in_sync 'broker 3, upgraded again after the rejected rollback'
  echo "ok    a broker of $release is now rejected, and rejoins once it is upgraded"
fi
