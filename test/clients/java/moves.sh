# Tests kafka-reassign-partitions. A throttle of one byte per second keeps reassignments in progress. Sourced by run.sh.
reassign() { tool reassign.ReassignPartitionsCommand "${server[@]}" "$@"; }

topics --create --topic moving --replica-assignment 1:2,2:3,3:1 > /dev/null
tool ProducerPerformance --topic moving --num-records 3000 --record-size 1000 --throughput -1 \
  --bootstrap-server "$BOOTSTRAP" --command-property batch.size=16384 > /dev/null
echo '{"version":1,"topics":[{"topic":"moving"}]}' > "$work/topics.json"
expect "reassign-partitions --generate" 'Current partition replica assignment' 'Proposed partition reassignment configuration' \
  '"topic":"moving","partition":2,"replicas":\[[123],[123]\],"log_dirs":\["any","any"\]' -- \
  reassign --generate --topics-to-move-json-file "$work/topics.json" --broker-list 1,2,3

plan() {
  local partition entries=()
  for partition in 0 1 2; do entries+=("{\"topic\":\"moving\",\"partition\":$partition,\"replicas\":[$1]}"); done
  printf '{"version":1,"partitions":[%s]}' "$(IFS=, && echo "${entries[*]}")" > "$work/plan.json"
}

# verified: repeats --verify until nothing is in progress, as the manual says.
verified() {
  local try
  for try in {1..30}; do
    reassign --verify --reassignment-json-file "$work/plan.json" > "$work/verify" 2>&1 || break
    grep -q 'still in progress' "$work/verify" || break
  done
  cat "$work/verify"
}

plan 3,2
expect "reassign-partitions --execute --throttle" 'Save this to use as the --reassignment-json-file option during rollback' \
  'You must run --verify periodically' 'inter-broker throttle limit was set to 1 B/s' \
  'Successfully started partition reassignments for moving-0,moving-1,moving-2' -- \
  reassign --execute --reassignment-json-file "$work/plan.json" --throttle 1
expect "configs brokers --describe with a throttle" 'leader.replication.throttled.rate=1' \
  'follower.replication.throttled.rate=1' -- configs --describe --entity-type brokers --entity-name 3
expect "reassign-partitions --list" 'Current partition reassignments:' 'moving-0: replicas: 3,2,1. adding: 3. removing: 1.' -- \
  reassign --list
expect "reassign-partitions --verify" 'Reassignment of partition moving-0 is still in progress' \
  '!Clearing' -- reassign --verify --reassignment-json-file "$work/plan.json"
expected_code=1 expect "reassign-partitions --execute twice" 'there is an existing partition assignment' -- \
  reassign --execute --reassignment-json-file "$work/plan.json"
expect "reassign-partitions --cancel" 'Successfully cancelled partition reassignments for: moving-0' \
  'Clearing broker-level throttles on brokers 1,2,3' 'Clearing topic-level throttles on topic moving' -- \
  reassign --cancel --reassignment-json-file "$work/plan.json"
expect "topics --describe after --cancel" 'Partition: 0.*Replicas: [12],[12].*Isr: [12],[12]' -- topics --describe --topic moving
reassign --execute --reassignment-json-file "$work/plan.json" --throttle 1 > /dev/null
expect "reassign-partitions --execute --additional" 'limit was set to 100000000 B/s' 'Successfully started' -- \
  reassign --execute --additional --reassignment-json-file "$work/plan.json" --throttle 100000000
expect "reassign-partitions --verify until it is done" 'Reassignment of partition moving-2 is completed' \
  'Clearing broker-level throttles on brokers 1,2,3' 'Clearing topic-level throttles on topic moving' -- verified
expect "reassign-partitions --list when all is done" 'No partition reassignments found' -- reassign --list
expect "topics --describe after --execute" 'Partition: 0.*Replicas: 3,2.*Isr: [23],[23]' -- topics --describe --topic moving
expected_code=1 expect "reassign-partitions to an unknown broker" 'Unknown broker id 9' -- \
  eval 'plan 3,9 && reassign --execute --reassignment-json-file "$work/plan.json"'
expect "get-offsets of moved partitions" '^moving:0:[0-9]+$' '^moving:2:[0-9]+$' -- \
  tool GetOffsetShell "${server[@]}" --topic moving --time -1
