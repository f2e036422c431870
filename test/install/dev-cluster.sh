# Shared by the install tests: runs three brokers in $work with the command $jackdaw. Source it after node-versions.sh.
jackdaw=

finish() {
  # `timeout` sends SIGTERM twice, and the second one would abort the cleanup.
  trap '' TERM
  [ -z "$jackdaw" ] || [ ! -d "$work/data" ] || "$jackdaw" dev down --data-dir "$work/data" > /dev/null 2>&1 || true
  rm -rf "$work"
}
trap finish EXIT

# Starts the brokers, and sets $port to the first one's.
start_brokers() {
  local try
  cd "$work"
  rm -rf data
  for try in 1 2 3 4 5; do
    port=$((20000 + RANDOM % 500 * 20))
    "$jackdaw" dev up --detach --brokers 3 --data-dir data --port $port --grpc-port $((port + 3)) --admin-port $((port + 6)) \
      --registry-port $((port + 9)) > up.log 2>&1 && break
    [ "$try" -lt 5 ] || { cat up.log && return 1; }
  done
}

# Produces a record and consumes it. On failure, it stops the brokers, because a subshell does not run `finish`.
expect_round_trip() {
  local got
  "$jackdaw" topic create orders --partitions 3 --replication-factor 3 -b "127.0.0.1:$port" > /dev/null
  echo 'hello from here' | "$jackdaw" produce orders -b "127.0.0.1:$port" 2> /dev/null
  got=$("$jackdaw" consume orders --from-beginning -n 1 -b "127.0.0.1:$port" 2> /dev/null)
  [ "$got" = 'hello from here' ] || { echo "consumed '$got'" && stop_brokers && return 1; }
}

stop_brokers() {
  "$jackdaw" dev down --data-dir data > /dev/null 2>&1
}
