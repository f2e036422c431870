#!/usr/bin/env bash
# Writes data/VERSION.tar.gz for stored-data.slow.test.ts: the directories of a cluster that ran a release and was killed.
# The cluster has each kind of data that the release can store. Run this once for each release, on Linux, and never again.
#
#   write-data.sh VERSION COMMIT [VOTERS]       builds the release first; VOTERS is 1 or 3, by default 3
#   write-data.sh VERSION DIRECTORY [VOTERS]    uses a release that is already built
#
# The archive has data-ID for each node, `dev` from `dev up`, and if the release supports them, `source` for the source cluster of
# a mirror and `store` for the tier and the restore points. The test starts it on other ports, and sets the clock back.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
version=$1
release=$2
voter_count=${3:-3}
# The data records its own path and addresses, so these say nothing about the machine.
data=/tmp/jackdaw-stored-data
host=127.0.0.98
port=23000
mkdir $data
work=$(mktemp -d)
pids=()

kill_all() {
  [ ${#pids[@]} = 0 ] || kill -9 "${pids[@]}" 2> /dev/null || true
  pids=()
  wait 2> /dev/null || true
}
trap '[ $? = 0 ] || tail -n 5 "$work"/*.log >&2; kill_all; rm -rf "$work" $data' EXIT

# shellcheck source=test/upgrade/build-release.sh
source "$root/test/upgrade/build-release.sh"
[ -d "$release" ] || { release=$work/release && build_release "$2" "$release"; }
release=$(realpath "$release")

# Lock files and registrations contain the host name.
echo "require('node:os').hostname = () => 'example'; require('node:module').syncBuiltinESMExports();" > "$work/host-name.cjs"
export NODE_OPTIONS="--require $work/host-name.cjs"
export JACKDAW_BOOTSTRAP_SERVER=$host:$port
source_address=$host:$((port + 10))

jackdaw() { node "$release/packages/cli/bin/jackdaw.js" -q "$@"; }

# since VERSION: whether the release is that one or a later one.
since() { printf '%s\n' "$1" "$version" | sort -C -V; }

# eventually COMMAND...: retries the command for a minute.
eventually() {
  local deadline=$((SECONDS + 60))
  until "$@" > "$work/attempt.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "FAIL  $*" >&2 && exit 1; }
    sleep 0.5
  done
}

has_records() { [ "$(jackdaw consume "$1" --from-beginning -n "$2" --timeout-ms 5000 | wc -l)" = "$2" ]; }

small=(log.retention.ms=-1 offsets.topic.num.partitions=2)
if since 0.2.0; then small+=(transaction.state.log.num.partitions=1); fi
if since 0.3.0; then small+=(share.coordinator.state.topic.num.partitions=1); fi

# start DIRECTORY SETTING...
start() {
  local name=$1 setting sets=()
  shift
  for setting in "log.dirs=$data/$name" admin.port=-1 "${small[@]}" "$@"; do sets+=(--set "$setting"); done
  node "$release/packages/cli/bin/jackdaw.js" server start "${sets[@]}" >> "$work/$name.log" 2>&1 &
  pids+=($!)
}

start_cluster() {
  local id voters='' listeners settings
  local login='org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="admin-password";'
  for id in $(seq "$voter_count"); do voters+=,$id@$host:$((port + 2 + id)); done
  for id in $(seq "$voter_count"); do
    listeners=PLAINTEXT://$host:$((port + id - 1)),CONTROLLER://$host:$((port + 2 + id))
    settings=("node.id=$id" "controller.quorum.voters=${voters#,}" "default.replication.factor=$voter_count")
    if since 0.2.0; then
      listeners+=,SASL_PLAINTEXT://$host:$((port + 11 + id))
      settings+=(sasl.enabled.mechanisms=SCRAM-SHA-256
        "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=$login")
    fi
    if since 0.3.0; then settings+=("schema.registry.port=$((port + 5 + id))"); fi
    if since 0.4.0; then
      settings+=("jackdaw.store.url=$data/store" remote.log.storage.system.enable=true remote.log.manager.task.interval.ms=500
        log.retention.check.interval.ms=500 log.segment.delete.delay.ms=1 jackdaw.backup.enable=true
        jackdaw.backup.interval.ms=10000 jackdaw.backup.encryption.key=a-key-that-protects-only-test-data)
    fi
    start "data-$id" "listeners=$listeners" "${settings[@]}"
  done
  for id in $(seq "$voter_count"); do eventually grep -q 'clients are served' "$work/data-$id.log"; done
}

write_records() {
  jackdaw topic create orders --partitions 3 --replication-factor "$voter_count" -c max.message.bytes=654321
  seq 1 100 | jackdaw produce orders
  jackdaw consume orders -g readers --from-beginning -n 100
  seq 101 150 | jackdaw produce orders
}

write_user_and_transaction() {
  echo -n alice-password > "$work/password"
  jackdaw user create alice --password-file "$work/password"
  jackdaw topic create payments --partitions 1
  seq 1 10 | jackdaw produce payments --transactional-id payer
}

write_schema_schedules_and_share_group() {
  local topic registry=(--schema-registry "http://admin:admin-password@$host:$((port + 6))")
  for topic in customers due tasks; do jackdaw topic create $topic --partitions 1; done
  echo '{"type":"record","name":"Customer","fields":[{"name":"id","type":"string"}]}' > "$work/customer.avsc"
  echo '{"id":"before"}' | jackdaw produce customers --value-schema "$work/customer.avsc" "${registry[@]}"
  jackdaw schema compat customers-value full "${registry[@]}"

  jackdaw topic create timers --partitions 1 -c jackdaw.schedule.enable=true
  echo delivered | jackdaw produce timers -H deliver-after:1ms -H deliver-to:due
  echo pending | jackdaw produce timers -H deliver-after:30d -H deliver-to:due -H deliver-id:reminder
  eventually has_records due 1

  jackdaw group config set workers share.auto.offset.reset=earliest
  seq 1 20 | jackdaw produce tasks
  jackdaw consume tasks -g workers --share -n 20 --timeout-ms 30000
  seq 21 40 | jackdaw produce tasks
}

# The source dies with 50 more records in each topic than were copied. In 0.3.0, the promotion of `promoting` then waits for
# it. Later releases begin a promotion only while the source responds.
write_mirror() {
  local topic
  start source node.id=1 "controller.quorum.voters=1@$host:$((port + 11))" \
    "listeners=PLAINTEXT://$source_address,CONTROLLER://$host:$((port + 11))"
  eventually grep -q 'clients are served' "$work/source.log"
  for topic in mirrored promoting promoted; do
    jackdaw topic create $topic --partitions 2 -c retention.ms=-1 -b "$source_address"
    seq 1 50 | jackdaw produce $topic -b "$source_address"
  done
  jackdaw mirror create old --source "$source_address"
  for topic in mirrored promoting promoted; do eventually has_records $topic 50; done
  jackdaw mirror promote old promoted --yes
  jackdaw mirror pause old
  sleep 3
  for topic in mirrored promoting; do seq 51 100 | jackdaw produce $topic -b "$source_address"; done
  kill -9 "${pids[-1]}"
  unset 'pids[-1]'
  jackdaw mirror resume old
  since 0.4.0 || timeout -s KILL 10 node "$release/packages/cli/bin/jackdaw.js" mirror promote old promoting --yes || true
}

write_queue() {
  node - << EOF
const { Queue, Worker, RejectJobError } = require('$release/packages/queue/dist/queue.cjs');
const options = { brokers: '$JACKDAW_BOOTSTRAP_SERVER' };
// A dead letter contains the stack of its error, with paths.
Error.stackTraceLimit = 0;
(async () => {
  const queue = new Queue('mail', options);
  await queue.create({ partitions: 1 });
  for (const data of ['completed', 'dead']) await queue.add(data);
  await queue.add('delayed', { delay: '30d' });
  let worker;
  await new Promise((resolve) => {
    const run = ({ data }) => {
      if (data !== 'dead') return;
      resolve();
      throw new RejectJobError('invalid');
    };
    worker = new Worker('mail', run, { ...options, onError: () => {} });
  });
  await worker.close();
  await queue.add('waiting');
  await queue.close();
})();
EOF
}

is_only_in_tier() { ! compgen -G "$data/data-*/archive-0/00000000000000000000.log"; }
point_count() { find $data/store/backups/*/points -type f | wc -l; }
has_more_points() { [ "$(point_count)" -gt "$1" ]; }

write_tier_and_restore_point() {
  jackdaw topic create archive --partitions 1 -c remote.storage.enable=true -c local.retention.ms=1 -c segment.ms=1000
  seq 1 50 | jackdaw produce archive
  sleep 2
  seq 51 100 | jackdaw produce archive
  eventually is_only_in_tier
  # The next point may have begun before the last write.
  eventually has_more_points $(($(point_count) + 1))
}

write_dev_cluster() {
  local setting sets=()
  for setting in "${small[@]}"; do sets+=(--set "$setting"); done
  jackdaw dev up -n 1 --detach --data-dir $data/dev --port $((port + 15)) --grpc-port $((port + 16)) \
    --admin-port $((port + 17)) "${sets[@]}"
  pids+=("$(node -p "require('$(echo $data/dev/*.json)').brokers[0].process.pid")")
  jackdaw topic create notes --partitions 1 -b 127.0.0.1:$((port + 15))
  seq 1 10 | jackdaw produce notes -b 127.0.0.1:$((port + 15))
}

{
  write_dev_cluster
  if since 0.4.0; then mkdir $data/store; fi
  start_cluster
  write_records
  if since 0.2.0; then write_user_and_transaction; fi
  if since 0.3.0; then write_schema_schedules_and_share_group; fi
  if since 0.3.0; then write_mirror; fi
  if since 0.5.0; then write_queue; fi
  if since 0.4.0; then write_tier_and_restore_point; fi
  seq 151 200 | jackdaw produce orders
} > /dev/null
kill_all

# Leave out what is not data: the logs for people, and the random bytes that reserve disk space.
find $data \( -name LOG -o -name LOG.old -o -name reserved-space -o -name 'broker-*.log' \) -delete
# Restore points are encrypted, so a short host name can occur in them by chance.
if grep -rlaFw --exclude-dir=points -e "$(uname -n)" -e "$release" -e "$work" $data >&2; then
  echo 'FAIL  these files name this machine or its paths' >&2
  exit 1
fi
tar -c -C $data --sort=name --owner=0 --group=0 --numeric-owner . | gzip -9 -n > "$root/test/upgrade/data/$version.tar.gz"
ls -l "$root/test/upgrade/data/$version.tar.gz"
