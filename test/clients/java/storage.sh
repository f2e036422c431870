# kafka-dump-log on the files that the brokers have written: sourced by run.sh.
# Every topic has a replica on broker 1, so its files contain every record acknowledged with acks=all.
segment_of() { ls "$data"/broker-1/"$1"/00000000000000000000.log; }
expect "dump-log of every codec" 'compresscodec: zstd' 'payload: zstd 100' 'isvalid: true' '!isvalid: false' -- \
  tool DumpLogSegments --deep-iteration --print-data-log --files "$(segment_of console-zstd-0)"
for codec in none gzip snappy lz4; do
  expect "dump-log ($codec)" "compresscodec: $codec" "payload: $codec 100" '!isvalid: false' -- \
    tool DumpLogSegments --deep-iteration --print-data-log --files "$(segment_of console-$codec-0)"
done
expect "dump-log of headers and tombstones" 'headerKeys: \[h1,h2\] key: key-a payload: value-a' 'key: key-c' -- \
  tool DumpLogSegments --deep-iteration --print-data-log --files "$(segment_of plain-0)"
# Use a closed segment, because the active segment's indexes are in memory.
for index in index timeindex; do
  expect "dump-log of the $index" 'Dumping' '!Found|Exception|mismatch' -- \
    tool DumpLogSegments --verify-index-only --files "$(segment_of perf-0 | sed "s/log$/$index/")"
done
offsets=$(grep -lz "console-none" "$data"/broker-1/__consumer_offsets-*/*.log | tr '\n' ',')
expect "dump-log --offsets-decoder" '"group":"console"' '"topic":"console-none"' '"offset":70' -- \
  tool DumpLogSegments --offsets-decoder --files "${offsets%,}"

# Compaction leaves empty batches, which Kafka's own logs contain too.
topics --create --topic compacted --partitions 1 --replication-factor 3 --config cleanup.policy=compact \
  --config min.cleanable.dirty.ratio=0 --config index.interval.bytes=0 --config segment.index.bytes=16 > /dev/null
for value in first second third fourth fifth sixth; do
  printf 'k:%s\n' "$value" | console_producer --topic compacted --reader-property parse.key=true \
    --reader-property key.separator=: > "$work/compacted.log" 2>&1
done
for _ in {1..100}; do grep -qa first "$(segment_of compacted-0)" || break; sleep 0.1; done
expect "dump-log of a compacted topic" 'count: 0' 'payload: ' '!payload: first' '!isvalid: false' -- \
  tool DumpLogSegments --deep-iteration --print-data-log --files "$(segment_of compacted-0)"
expect "console-consumer of a compacted topic" '^(second|third|fourth|fifth|sixth)$' '!^first$' -- \
  console_consumer --topic compacted --partition 0 --offset 0 --max-messages 1
