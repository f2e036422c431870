# Runs kafka-dump-log on all of a broker's files after a clean shutdown. Sourced by run.sh.
"$node" "$jackdaw" dev down --data-dir "$data" > "$work/down.log" 2>&1
# Segment names have twenty digits, whereas the quorum's LevelDB files have six.
files_of() { find "$data/broker-1" -name "0000000000$1" -size +0 ! -path '*-delete/*' | paste -sd, -; }
expect "dump-log of a stopped broker's segments" 'isvalid: true' '!isvalid: false|Exception|invalid bytes|Non-consecutive' -- \
  tool DumpLogSegments --files "$(files_of '*.log')"
expect "dump-log of a stopped broker's indexes" 'Dumping /' '!Found|Exception|[Mm]ismatch|out of order' -- \
  tool DumpLogSegments --verify-index-only --files "$(files_of '*index')"
