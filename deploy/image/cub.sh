#!/bin/bash
# Stands in for `cub kafka-ready` and `ub kafka-ready` of Confluent's images, which wait until enough brokers are up.
usage() {
  echo "usage: ${0##*/} kafka-ready -b HOST:PORT [-c FILE] BROKERS SECONDS; other checks are not available in this image" >&2
  exit 1
}

[[ ${1-} == kafka-ready ]] || usage
shift
options=() numbers=()
while (($# > 0)); do
  case $1 in
    -b | --bootstrap_broker_list | --bootstrap-servers) options+=(--bootstrap-server "${2-}") && shift ;;
    -c | --config) options+=(--command-config "${2-}") && shift ;;
    '' | *[!0-9]*) usage ;;
    *) numbers+=("$((10#$1))") ;;
  esac
  shift
done
((${#numbers[@]} == 2 && ${#options[@]} > 0)) || usage

deadline=$((SECONDS + numbers[1]))
while true; do
  remaining=$((deadline > SECONDS ? deadline - SECONDS : 1))
  brokers=$(timeout "$remaining" kafka-broker-api-versions "${options[@]}" | grep -c ') -> ($')
  ((brokers < numbers[0])) || exit 0
  ((SECONDS < deadline)) || break
  sleep 0.5
done
echo "error: $brokers of ${numbers[0]} broker(s) are up after ${numbers[1]} s" >&2
exit 1
