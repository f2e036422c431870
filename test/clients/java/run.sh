#!/usr/bin/env bash
# Runs Kafka's Java tools against Jackdaw and checks their output.
#
#   run.sh [WORD…]     only the checks whose name contains one of the words, and their prerequisites
#
# SUITES              the scripts in this directory to run, such as "transactions"; "stopped" runs only if listed:
#                     "topics records stopped"
# CLIENTS_KAFKA_LIBS  a directory with the jars (default: fetched by Maven into a cache, once)
# BOOTSTRAP           a running three-broker cluster to test instead, such as Apache Kafka for comparison;
#                     checks that read data directories are then skipped
#
# Exit codes: 0 all passed, 1 something failed, 77 skipped, with a line that says "SKIPPED:" and why.
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
version=4.4.0
node=${NODE:-node}
jackdaw=$root/packages/cli/bin/jackdaw.js
libs=${CLIENTS_KAFKA_LIBS:-${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw/kafka-$version}
words=("$@")
work=$(mktemp -d)
data=$work/cluster
failures=0
rows=()

skip() {
  echo "SKIPPED: $1" >&2
  exit 77
}

finish() {
  # `timeout` sends SIGTERM twice, and the second one would abort the cleanup.
  trap '' TERM
  [ ! -d "$data" ] || "$node" "$jackdaw" dev down --data-dir "$data" > "$work/down.log" 2>&1 || cat "$work/down.log" >&2
  rm -rf "$work"
}
trap finish EXIT

fetch_jars() {
  [ ! -e "$libs/kafka-tools-$version.jar" ] || [ ! -e "$libs/kafka-streams-$version.jar" ] || return 0
  command -v mvn > /dev/null || skip "no Maven to fetch Kafka's tools with, and CLIENTS_KAFKA_LIBS names no directory"
  mkdir -p "$libs"
  mvn -q -B -f "$here/pom.xml" -Dkafka=$version dependency:copy-dependencies -DoutputDirectory="$libs" \
    > "$work/mvn.log" 2>&1 ||
    skip "Maven cannot fetch Kafka's tools: $(tail -n 1 "$work/mvn.log")"
  # Keep only one slf4j binding.
  rm -f "$libs"/log4j-slf4j*.jar
}

# tool CLASS ARGUMENTS…: runs a tool. The JVM is short-lived, so the C2 compiler is disabled.
tool() {
  timeout 120 java -Xmx256M -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$libs/*" "org.apache.kafka.tools.$1" "${@:2}"
}

java=(java -Xmx512M -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$work/classes:$libs/*")

# compile: compiles the Java programs in this directory.
compile() { [ -d "$work/classes" ] || javac -nowarn -cp "$libs/*" -d "$work/classes" "$here"/*.java; }

topics() { tool TopicCommand "${server[@]}" "$@"; }
configs() { tool ConfigCommand "${server[@]}" "$@"; }

# expect NAME PATTERN… -- COMMAND…: the command must exit with 0, and its output must match every PATTERN and no `!PATTERN`. The
# output is left in $output.
expect() {
  local name=$1 patterns=() pattern code=0 wrong=
  shift
  while [ "$1" != -- ]; do patterns+=("$1") && shift; done
  shift
  is_chosen "$name" || return 0
  "$@" > "$work/out" 2>&1 || code=$?
  output=$(cat "$work/out")
  [ "$code" = "${expected_code:-0}" ] || wrong="exit code $code"
  for pattern in "${patterns[@]}"; do
    case $pattern in
      !*) ! grep -qE -- "${pattern#!}" "$work/out" || wrong="printed /${pattern#!}/" ;;
      *) grep -qE -- "$pattern" "$work/out" || wrong="did not print /$pattern/" ;;
    esac
  done
  if [ -z "$wrong" ]; then
    rows+=("$name → ok")
    echo "ok    $name"
  else
    failures=$((failures + 1))
    rows+=("$name → FAILED: $wrong")
    echo "FAIL  $name: $wrong"
    sed 's/^/      | /' "$work/out" | head -n 40
  fi
}

is_chosen() {
  local word
  [ ${#words[@]} -gt 0 ] || return 0
  for word in "${words[@]}"; do [[ $1 != *"$word"* ]] || return 0; done
  return 1
}

# Use ports below the ephemeral range, and retry with others if they are taken.
start_cluster() {
  local port try
  mkdir "$data"
  for try in 1 2 3 4 5; do
    port=$((20000 + RANDOM % 1000 * 10))
    "$node" "$jackdaw" dev up --detach --brokers 3 --data-dir "$data" --port $port --grpc-port $((port + 1000)) \
      --admin-port $((port + 2000)) --set group.initial.rebalance.delay.ms=0 --set log.cleaner.backoff.ms=100 && break
    [ "$try" -lt 5 ] || exit 1
  done
  BOOTSTRAP=127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))
}

command -v java > /dev/null || skip "no Java"
fetch_jars
[ -n "${BOOTSTRAP:-}" ] || start_cluster
server=(--bootstrap-server "$BOOTSTRAP")
for suite in topics configs records groups members transactions moves perf cluster manual storage disks growth stopped; do
  [[ -z ${SUITES:-} || " $SUITES " == *" $suite "* ]] || continue
  # "stopped" needs broker 1, which "growth" removes, and it shuts the cluster down.
  [[ $suite != stopped || -n ${SUITES:-} ]] || continue
  [[ $suite != @(storage|disks|growth|stopped) ]] || [ -d "$data" ] || continue
  # shellcheck source=/dev/null
  source "$here/$suite.sh"
done
# "secure" starts its own cluster.
if [[ -d $data && " ${SUITES:-secure} " == *" secure "* ]]; then
  # shellcheck source=test/clients/java/secure.sh
  source "$here/secure.sh"
fi

echo
printf '%s\n' "${rows[@]}" | column -t -s '→' 2> /dev/null || printf '%s\n' "${rows[@]}"
echo "${#rows[@]} checks, $failures failed"
[ "$failures" -eq 0 ]
