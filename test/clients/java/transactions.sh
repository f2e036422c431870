# kafka-transactions, and Kafka Streams with exactly_once_v2, which is killed twice in the middle: sourced by run.sh.
compile
transactions() { tool TransactionsCommand "${server[@]}" "$@"; }
verification() {
  configs --alter --entity-type brokers --entity-default --add-config "transaction.partition.verification.enable=$1"
}

# committed PARTITION COUNT TIMEOUT-MS: prints the committed records of the ledger topic.
committed() {
  tool consumer.ConsoleConsumer "${server[@]}" --topic ledger --partition "$1" --offset earliest --max-messages "$2" \
    --timeout-ms "$3" --isolation-level read_committed
}

topics --create --topic ledger --partitions 2 --replication-factor 3 > /dev/null
verification false > /dev/null
expect "a transaction that hangs" -- timeout 60 "${java[@]}" OpenTransactions "$BOOTSTRAP" ledger
verification true > /dev/null
expect "transactions list" 'open\s+[0-9]+\s+[0-9]+\s+Ongoing' 'hanging\s+[0-9]+\s+[0-9]+\s+Empty' -- transactions list
expect "transactions list --duration-filter" '!open' -- transactions list --duration-filter 3600000
expect "transactions describe" 'open\s+[0-9]+\s+0\s+Ongoing\s+600000\s.*ledger-0' -- transactions describe --transactional-id open
expect "transactions describe-producers" '^[0-9]+\s+0\s+-1\s+0\s+[0-9]+\s+0\s' -- \
  transactions describe-producers --topic ledger --partition 1
expect "transactions find-hanging" 'ledger\s+1\s+[0-9]+\s+0\s' '!ledger\s+0' -- \
  transactions find-hanging --topic ledger --max-transaction-timeout 0
expect "console-consumer before a transaction that hangs" 'total of 0 messages' -- committed 1 1 3000
expect "transactions abort" '!rror' -- transactions abort --topic ledger --partition 1 --start-offset 0
expect "transactions find-hanging when all is well" '!ledger' -- \
  transactions find-hanging --topic ledger --max-transaction-timeout 0
expect "transactions force-terminate" '!rror' -- transactions forceTerminateTransaction --transactionalId open
expect "transactions describe after force-terminate" 'open\s.*Empty' -- transactions describe --transactional-id open

expect "transactions used wrongly" '^a commit without a begin: IllegalStateException' \
  '^a begin before initTransactions: IllegalStateException' \
  '^a timeout above the maximum: .*larger than the maximum value allowed' '^an unknown id: TransactionalIdNotFoundException' \
  '^a send of the older of two instances: InvalidProducerEpochException' \
  '^a commit of the older of two instances: InvalidProducerEpochException' \
  '^a commit after a partition of it was deleted: done' '^the transaction after that: done' -- \
  timeout 90 "${java[@]}" Misuse "$BOOTSTRAP" 3

# Flink's bundled clients use protocol 1, and newer clients use protocol 2.
for protocol in 1 2; do
  stored=$(timeout 60 "${java[@]}" StoredTransaction write "$BOOTSTRAP" ledger "stored-$protocol")
  # shellcheck disable=SC2086
  expect "a stored transaction is committed by another process, protocol $protocol" '^committed once' '^committed twice' -- \
    timeout 60 "${java[@]}" StoredTransaction commit "$BOOTSTRAP" "stored-$protocol" $stored $protocol
done
expect "console-consumer after stored transactions" '^stored-1' '^stored-2' 'total of 2 messages' -- committed 0 2 20000

# Each line has one word that all lines share and one that 1% of them share.
lines_to_count=20000
for suffix in lines counts; do
  topics --create --topic "words-$suffix" --partitions 3 --replication-factor 3 > /dev/null
done
seq -w $lines_to_count | sed 's/.*\(..\)$/jackdaw word\1/' |
  "$node" "$jackdaw" produce words-lines -b "$BOOTSTRAP" > /dev/null 2>&1

start_counting() {
  "${java[@]}" WordCount run "$BOOTSTRAP" words "$1" > "$work/count.log" 2>&1 &
  counting=$!
}

# killed_at LINES STATE-DIRECTORY: runs the application until it has counted LINES, then kills it mid-transaction.
killed_at() {
  local try
  start_counting "$2"
  for try in {1..1800}; do grep -q "^$1 lines" "$work/count.log" && break || sleep 0.1; done
  kill -9 $counting 2> /dev/null
  wait $counting 2> /dev/null
  cat "$work/count.log"
}

counted_after_all() {
  start_counting "$1"
  timeout 240 "${java[@]}" WordCount check "$BOOTSTRAP" words $lines_to_count
  local code=$?
  kill -9 $counting 2> /dev/null
  wait $counting 2> /dev/null
  [ $code = 0 ] || tail -n 20 "$work/count.log"
  return $code
}
expect "Streams: a word count is killed" '^3000 lines' '!^19000 lines' -- killed_at 3000 "$work/streams"
expect "Streams: it goes on with its local state, and is killed" '^3000 lines' '!^16000 lines' -- killed_at 3000 "$work/streams"
expect "Streams: it goes on without its local state, and every word is counted once" \
  "^$lines_to_count lines with $((2 * lines_to_count)) words, each counted once" -- counted_after_all "$work/streams-elsewhere"
