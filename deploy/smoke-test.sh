#!/usr/bin/env bash
# Starts docker-compose.yml, kills a leader's container, swaps two brokers' addresses, and adds and removes a broker, checking
# that clients keep working and no records are lost. Requires a built tree and a container engine with Compose; exits with 77
# (skipped) without one.
set -euo pipefail

top=$(cd "$(dirname "$0")/.." && pwd)
export COMPOSE_PROJECT_NAME=jackdaw-smoke
# shellcheck source=deploy/compose.sh
source "$top/deploy/compose.sh"

if [[ ${#compose_command[@]} == 0 ]] || ! docker info >/dev/null 2>&1; then
  echo "SKIPPED: no container engine with Compose here; the image and docker-compose.yml were not tested" >&2
  exit 77
fi

topic=smoke
written=0
work=$(mktemp -d)
producer=
alone=jackdaw-smoke-alone
host=(node "$top/packages/cli/bin/jackdaw.js" --bootstrap-server localhost:9092,localhost:9093,localhost:9094 --quiet)

clean_up() {
  local code=$?
  # `timeout` sends SIGTERM twice, and the second one would abort the cleanup.
  trap '' TERM
  if ((code != 0)); then compose logs --tail 30 || true; fi
  [[ -z $producer ]] || kill "$producer" 2>/dev/null || true
  docker rm -fv "$alone" >/dev/null 2>&1 || true
  compose --profile more down -v --remove-orphans >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap clean_up EXIT

step() { printf '\n--- %s\n' "$*"; }

# records FROM TO: prints one distinct line per number in the range.
records() { seq -f 'record-%06.0f' "$1" "$2"; }

# check WHERE COMMAND…: the command must print exactly the records written so far.
check() {
  local where=$1 got
  shift
  "$@" >"$work/read"
  got=$(sort "$work/read" | uniq | wc -l)
  if ! diff <(records 1 "$written") <(sort "$work/read") >"$work/diff"; then
    echo "error: read $where: $got of $written records; the differences begin with" >&2
    head -5 "$work/diff" >&2
    return 1
  fi
  echo "read $where: all $written records, each once"
}

step "docker-compose up -d --build"
compose up -d --build
wait_until 90 "all three brokers are healthy" all_healthy

step "the image names its user by id, as runAsNonRoot requires"
[[ $(docker inspect -f '{{.Config.User}}' "$(container 1)") == 1000 ]]
[[ $(compose exec -T broker-1 id -un) == node ]]

step "create a topic from inside a broker's container"
compose exec -T broker-1 jackdaw topic create "$topic" --partitions 3 --replication-factor 3
wait_until 60 "all replicas are in sync" isr_is_full "$topic"

step "produce and consume from the host"
records 1 1000 | "${host[@]}" produce "$topic"
written=1000
check "from the host" "${host[@]}" consume "$topic" --from-beginning --exit

step "a config that the brokers cannot apply is rejected"
if "${host[@]}" broker config set default log.roll.ms=-1 2>"$work/rejection"; then
  echo "error: log.roll.ms=-1 was accepted" >&2
  exit 1
fi
grep 'log.roll.ms.*at least 1' "$work/rejection"

step "produce and consume from another container"
records 1001 1100 | client produce "$topic" --quiet
written=1100
check "from a container" client consume "$topic" --from-beginning --exit --quiet

step "docker-compose kill: kill the leader of partition 0 while producing"
victim=$(leader "$topic")
[[ -n $victim ]]
records 1101 2100 | "${host[@]}" produce "$topic" --rate 100 --acks all &
producer=$!
sleep 2 # some records under the old leader; the kill may come at any moment
killed_at=$(date +%s%N)
compose kill "broker-$victim"
wait_until 20 "another broker is the leader" leader_is_not "$topic" "$victim"
seen_after=$((($(date +%s%N) - killed_at) / 1000000))
echo "broker-$victim killed; broker-$(leader "$topic") is the leader, detected after $seen_after ms (mostly polling overhead)"
wait "$producer"
producer=
written=2100
check "from the host, with one broker down" "${host[@]}" consume "$topic" --from-beginning --exit

step "docker-compose up -d: restart the killed broker"
compose up -d
wait_until 60 "broker-$victim is healthy again" healthy "$victim"
wait_until 60 "broker-$victim is back in the ISR" isr_is_full "$topic"
check "from a container, with all brokers" client consume "$topic" --from-beginning --exit --quiet

step "kill two brokers, and start them in the order that swaps their addresses"
address() { docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$(container "$1")"; }
# Docker gives a container the lowest free address.
lower_address=$({ address 1 && address 2; } | sort -V | sed -n 1p)
if [[ $(address 1) == "$lower_address" ]]; then lower=1 higher=2; else lower=2 higher=1; fi
compose kill broker-1 broker-2
compose start "broker-$higher"
compose start "broker-$lower"
[[ $(address "$higher") == "$lower_address" ]] || { echo 'error: the brokers did not swap their addresses' >&2 && exit 1; }
wait_until 90 "the cluster is healthy again" client cluster health --exit-code
records 2101 2200 | client produce "$topic" --quiet
written=2200
check "from a container, after the swap" client consume "$topic" --from-beginning --exit --quiet

step "docker-compose up -d broker-4: add a broker, move replicas to it, then drain and remove it"
compose up -d broker-4
has_share() { client topic describe "$topic" --partitions -o kafka | grep -Eq 'Replicas: [0-9,]*4'; }
wait_until 60 "broker-4 has replicas" has_share
compose exec -T broker-1 jackdaw cluster balance
compose exec -T broker-1 jackdaw broker drain 4 --watch
compose stop broker-4
compose exec -T broker-1 jackdaw broker remove 4 --yes
compose rm -f broker-4
check "from the host, after adding and removing a broker" "${host[@]}" consume "$topic" --from-beginning --exit

step "docker run --read-only: a single broker that can write only to its volume"
docker run -d --name "$alone" --read-only jackdaw:local >/dev/null
alone_is_healthy() { [[ $(docker inspect -f '{{.State.Health.Status}}' "$alone") == healthy ]]; }
wait_until 60 "the read-only container is healthy" alone_is_healthy
if docker exec "$alone" touch /tmp/written 2>/dev/null; then
  echo "error: the container's root file system is writable" >&2
  exit 1
fi
got=$(docker exec "$alone" sh -c "echo hello | jackdaw produce $topic -q && jackdaw consume $topic --from-beginning -n 1 -q")
[[ $got == hello ]]
docker rm -fv "$alone" >/dev/null
echo "the broker in the read-only container serves records"

step "docker-compose down"
compose down -v
echo "smoke test passed"
