# Runs the Kafka tool commands from the manual verbatim. Sourced by run.sh.
kafka-configs.sh() { tool ConfigCommand "$@"; }
kafka-client-metrics.sh() { tool ClientMetricsCommand "$@"; }
kafka-transactions.sh() { tool TransactionsCommand "$@"; }
# Create what the examples refer to: a topic and a producer with a completed transaction.
topics --create --if-not-exists --topic orders --partitions 3 > /dev/null 2>&1
tool ProducerPerformance --topic orders --num-records 10 --record-size 10 --throughput -1 --transactional-id orders-1 \
  --producer-props "bootstrap.servers=$BOOTSTRAP" > /dev/null 2>&1
while IFS= read -r command; do
  expect "manual: $command" '!Exception|Error' -- eval "${command//localhost:9092/$BOOTSTRAP}"
done < <("$node" "$root/dist/test/docs/kafka-commands.js")

# The Java program from docs/start/getting-started.md never exits, so it is stopped after its first record.
getting_started() {
  local pid code=0
  sed -n '/^```java$/,/^```$/p' "$root/docs/start/getting-started.md" |
    sed "/^\`\`\`/d; s/localhost:9092/$BOOTSTRAP/" > "$work/Hello.java"
  topics --create --if-not-exists --topic greetings --partitions 3
  exec 3< <(exec timeout 120 "${java[@]}" "$work/Hello.java")
  pid=$!
  grep -m 1 '^received' <&3 || code=$?
  kill "$pid"
  exec 3<&-
  return "$code"
}
expect 'manual: getting started' 'received: hello from Java' -- getting_started
