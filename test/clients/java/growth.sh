# Grows the cluster from three brokers to five and shrinks it again, under a Java producer and group. Sourced by run.sh.
readonly steady_records=40000
topics --create --topic steady --partitions 6 --replication-factor 3 --config min.insync.replicas=2 > /dev/null
# The first two seconds are connection setup and JIT warm-up, so their records are counted separately.
tool ProducerPerformance --topic steady --num-records $steady_records --warmup-records 1000 --payload-monotonic --throughput 500 \
  --bootstrap-server "$BOOTSTRAP" --command-property acks=all > "$work/steady.sent" 2>&1 &
sending=$!
tool consumer.ConsoleConsumer "${server[@]}" --topic steady --group steady --from-beginning --timeout-ms 30000 \
  > "$work/steady.read" 2> "$work/steady.log" &
reading=$!

dev() { "$node" "$jackdaw" dev "$@" --data-dir "$data"; }
expect "dev add" '5 .*running' -- dev add 2
expect "dev remove" 'removed broker 1 and its data' -- dev remove 1
expect "dev remove, again" 'removed broker 2 and its data' -- dev remove 2
expect "dev add, again" '6 .*running' -- dev add
expect "dev remove, the last of the first ones" 'removed broker 3 and its data' 'brokers are 4, 5, 6' -- dev remove 3
expect "the producer went on meanwhile" -- kill -0 $sending

# steady: prints the producer's results for the whole run and what the group consumed.
steady() {
  wait $sending || return
  wait $reading || true
  tail -n 2 "$work/steady.sent"
  echo "read $(wc -l < "$work/steady.read"), different $(sort -u "$work/steady.read" | wc -l)"
}
expect "a producer and a group do not notice" "^$steady_records records sent" "read $steady_records, different $steady_records" \
  '!Exception' -- steady
# Print the highest latency after the warm-up, for information only.
tail -n 1 "$work/steady.sent"
