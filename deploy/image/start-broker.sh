#!/bin/bash
# Starts a broker with the files that are mounted where Apache's and Bitnami's images look for them.
set -e

# Bitnami's image runs these before the first start.
if [[ ! -e /bitnami/kafka/data/meta.properties && ! -e /var/lib/jackdaw/meta.properties ]]; then
  for script in /docker-entrypoint-initdb.d/*.sh; do
    # shellcheck source=/dev/null
    if [[ -x $script ]]; then "$script"; elif [[ -f $script ]]; then source "$script"; fi
  done
fi

# Bitnami's file overrides the variables, and the variables override Apache's.
bitnami=/bitnami/kafka/config/server.properties
apache=/mnt/shared/config/server.properties
[[ ! -f $bitnami ]] || exec kafka-server-start $bitnami
[[ ! -f $apache ]] || exec jackdaw server start --config $apache
exec jackdaw server start
