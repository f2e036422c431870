# kafka-reassign-partitions with log_dirs and kafka-log-dirs, on a broker with two log directories: sourced by run.sh.
disks=$work/disks
disks_port=$((31000 + RANDOM % 900))
mkdir "$disks"
"$node" "$jackdaw" server start --set node.id=1 --set "log.dirs=$disks/a,$disks/b" --set admin.port=-1 \
  --set "listeners=PLAINTEXT://127.0.0.1:$disks_port,CONTROLLER://127.0.0.1:$((disks_port + 1000))" > "$disks/log" 2>&1 &
disks_pid=$!
on_disks=(--bootstrap-server "127.0.0.1:$disks_port")
for _ in $(seq 300); do grep -q 'clients are served' "$disks/log" && break || read -rt 0.1 < <(:) || :; done

tool TopicCommand "${on_disks[@]}" --create --topic moving --partitions 1 --replication-factor 1 > /dev/null
tool ProducerPerformance "${on_disks[@]}" --topic moving --num-records 20000 --record-size 500 --throughput -1 > /dev/null
[ -d "$disks/a/moving-0" ] && target=$disks/b || target=$disks/a
echo "{\"version\":1,\"partitions\":[{\"topic\":\"moving\",\"partition\":0,\"replicas\":[1],\"log_dirs\":[\"$target\"]}]}" \
  > "$disks/move.json"
reassign() { tool reassign.ReassignPartitionsCommand "${on_disks[@]}" --reassignment-json-file "$disks/move.json" "$@"; }
expect "reassign-partitions --execute with log_dirs" 'Successfully started moving log directory to .* for replica moving-0' -- \
  reassign --execute --replica-alter-log-dirs-throttle 1000
expect "log-dirs of a replica that moves" '"partition":"moving-0","size":[0-9]+,"offsetLag":[0-9]+,"isFuture":true' -- \
  tool LogDirsCommand "${on_disks[@]}" --describe --topic-list moving
# The throttle kept the move in progress for the check above. Remove it with the same tool.
reassign --execute --additional --replica-alter-log-dirs-throttle 100000000 > /dev/null
for _ in {1..300}; do [ ! -d "$target/moving-0" ] || break; sleep 0.1; done
expect "reassign-partitions --verify with log_dirs" 'Reassignment of replica moving-0-1 completed successfully' \
  'Clearing broker-level throttles' -- reassign --verify
expect "log-dirs of a replica that has moved" '"partition":"moving-0".*"isFuture":false' '!"isFuture":true' -- \
  tool LogDirsCommand "${on_disks[@]}" --describe --topic-list moving
expect "get-offsets of a replica that has moved" '^moving:0:20000$' -- tool GetOffsetShell "${on_disks[@]}" --topic moving
kill $disks_pid 2> /dev/null
wait $disks_pid 2> /dev/null
