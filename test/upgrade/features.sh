# Sourced by run.sh to test schemas, schedules, share groups and mirrors.
# `create_feature_data` runs before the upgrade, with the old CLI. `check_feature_data` runs on the upgraded cluster.

mirror_source=127.0.0.1:$((port + 10))

# expect WHAT EXPECTED COMMAND...: the command prints EXPECTED, apart from the order of the lines.
expect() {
  local what=$1 expected=$2 actual
  shift 2
  actual=$("$@" 2> "$work/expect.log") || fail "$what: $(tail -n 2 "$work/expect.log")"
  [ "$(sort <<< "$actual")" = "$(sort <<< "$expected")" ] || fail "$what: expected '$expected', got '$actual'"
}

read_records() { node "$new" consume "$1" --from-beginning -n "$2" --timeout-ms 30000; }

# A single broker of the old release is the mirror's source cluster.
start_mirror_source() {
  node "$old" server start --set node.id=1 --set log.dirs="$work/source" --set admin.port=-1 \
    --set controller.quorum.voters="1@127.0.0.1:$((port + 11))" \
    --set "listeners=PLAINTEXT://$mirror_source,CONTROLLER://127.0.0.1:$((port + 11))" >> "$work/source.log" 2>&1 &
  pids[4]=$!
  JACKDAW_BOOTSTRAP_SERVER=$mirror_source in_sync 'the mirror source cluster'
}

create_feature_data() {
  local topic
  for topic in customers due jobs; do node "$old" -q topic create $topic --partitions 1 --replication-factor 3; done

  echo '{"type":"record","name":"Customer","fields":[{"name":"id","type":"string"}]}' > "$work/customer.avsc"
  echo '{"id":"before"}' | node "$old" -q produce customers --value-schema "$work/customer.avsc"
  node "$old" -q schema compat customers-value full
  node "$old" schema get customers-value -o json > "$work/schema-before"

  node "$old" -q topic create timers --partitions 1 --replication-factor 3 -c jackdaw.schedule.enable=true
  echo delivered | node "$old" -q produce timers -H deliver-after:1ms -H deliver-to:due
  echo pending | node "$old" -q produce timers -H deliver-after:2h -H deliver-to:due -H deliver-id:reminder
  expect 'a scheduled record' delivered read_records due 1

  node "$old" -q group config set workers share.auto.offset.reset=earliest
  seq 1 20 | node "$old" -q produce jobs
  expect 'a share group' "$(seq 1 20)" node "$old" consume jobs -g workers --share -n 20 --timeout-ms 30000
  seq 21 40 | node "$old" -q produce jobs

  start_mirror_source
  for topic in remote mixed latest; do
    node "$old" -q topic create $topic --partitions 3 -b "$mirror_source"
    seq 1 100 | node "$old" -q produce $topic -b "$mirror_source"
  done
  node "$old" -q mirror create legacy --source "$mirror_source"
  expect 'a mirrored topic' "$(seq 1 100)" read_records remote 100
} > /dev/null

check_feature_data() {
  local pending
  expect 'the stored schema' "$(cat "$work/schema-before")" node "$new" schema get customers-value -o json
  node "$new" schema compat customers-value | grep -qi '\bfull\b' || fail 'the subject lost its compatibility level'
  echo '{"id":"after"}' | node "$new" -q produce customers --value-schema latest
  expect 'Avro records' $'{"id":"before"}\n{"id":"after"}' read_records customers 2
  echo 'ok    schemas keep their ids and settings, and decode old and new records'

  pending=$(node "$new" schedule list timers -o ndjson)
  [[ $(wc -l <<< "$pending") == 1 && $pending == *reminder* ]] || fail "expected one pending record, got: $pending"
  node "$new" -q schedule deliver timers "0:$(node -p 'JSON.parse(process.argv[1]).offset' "$pending")" > /dev/null
  expect 'scheduled records' $'delivered\npending' read_records due 2
  echo 'ok    a pending record is delivered, and a delivered one is not repeated'

  expect 'the share group' "$(seq 21 40)" node "$new" consume jobs -g workers --share -n 20 --timeout-ms 30000
  echo 'ok    the share group gets only the records that it had not acknowledged'

  promote_mirrored "$new" remote
  echo 'ok    the mirror resumes and can be promoted'
}

# promote_mirrored CLI TOPIC: writes more records to the source, promotes the topic, and writes to it here.
promote_mirrored() {
  seq 101 200 | node "$new" -q produce "$2" -b "$mirror_source"
  node "$1" -q mirror promote legacy "$2" > "$work/promote.log" 2>&1 || fail "$2 cannot be promoted: $(cat "$work/promote.log")"
  echo 201 | node "$new" -q produce "$2"
  expect "the promoted topic $2" "$(seq 1 201)" node "$new" consume "$2" --from-beginning --exit
}

# Runs while broker 3 has the old release.
check_mixed_mirror() {
  local deadline=$((SECONDS + 60))
  until node "$new" topic describe mixed -o kafka | grep 'Leader: 3' > /dev/null; do
    [ $SECONDS -lt $deadline ] || fail 'the old broker leads no partition of the mirrored topic'
    sleep 0.2
  done
  promote_mirrored "$new" mixed
  echo 'ok    a topic is promoted by brokers of both releases'
}

# Runs at the latest feature level.
check_mirror_with_old_cli() {
  promote_mirrored "$old" latest
  node "$new" mirror verify legacy latest --deep > "$work/verify.log" 2>&1 || fail "verify: $(cat "$work/verify.log")"
  node "$old" -q mirror delete legacy > /dev/null || fail 'the mirror cannot be deleted'
  echo 'ok    the old CLI promotes and deletes the mirror at the latest feature level'
}
