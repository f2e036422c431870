#!/bin/bash
# Creates the users, directories and scripts of the Kafka images that this one replaces. deploy/Dockerfile runs it once.
set -euo pipefail
lib=/usr/local/lib/jackdaw

# script PATH LINE...
script() {
  mkdir -p "$(dirname "$1")"
  printf '%s\n' '#!/bin/bash' "${@:2}" >"$1"
  chmod 775 "$1"
}

# In Confluent's image sh is bash, and health checks rely on that for /dev/tcp.
ln -sf bash /bin/sh
useradd --non-unique --uid 1000 --gid node --create-home appuser

jackdaw scripts install /opt/kafka
rm -r /opt/kafka/bin/windows
ln -s /opt/kafka/bin/* /usr/bin/
ln -s $lib/cub.sh /usr/bin/cub
ln -s $lib/cub.sh /usr/bin/ub
# Health checks for Apache's image call ./opt/kafka/bin/…, because its working directory is the root.
ln -s /opt /app/opt

# Apache.
script /__cacert_entrypoint.sh 'exec "$@"'
script /etc/kafka/docker/run "exec $lib/start-broker.sh"
mkdir -p /etc/kafka/secrets /mnt/shared/config /opt/kafka/logs

# Confluent. Testcontainers and Compose files edit `configure` and `ensure` to format the storage, often with a new cluster id for
# each start. The broker formats its storage and validates its config itself, so it starts even if they fail.
hooks=/etc/confluent/docker
for hook in bash-config configure ensure; do script $hooks/$hook '# Jackdaw reads its variables itself.'; done
script $hooks/launch '[[ ! -s /etc/kafka/kafka.properties ]] || exec jackdaw server start --config /etc/kafka/kafka.properties' \
  "exec $lib/start-broker.sh"
script $hooks/run $hooks/configure $hooks/ensure "exec $hooks/launch"
touch /etc/kafka/kafka.properties

# Bitnami.
for path in {/opt/bitnami/scripts/kafka/,/,/app-}entrypoint.sh; do script "$path" 'exec "$@"'; done
script /opt/bitnami/scripts/kafka/setup.sh '# Jackdaw reads its variables itself.'
for path in {/opt/bitnami/scripts/kafka,}/run.sh; do script "$path" "exec $lib/start-broker.sh"; done
ln -s /opt/kafka /opt/bitnami/kafka

# The wurstmeister and Debezium images.
script /usr/bin/start-kafka.sh "exec $lib/start-broker.sh"
mkdir -p /kafka/data
ln -s /opt/kafka/bin /kafka/bin

# A new named volume gets the owner and the mode of its directory. Group 0 is that of any other user, such as Bitnami's 1001.
writable=(/var/lib/jackdaw /var/lib/kafka /bitnami /etc/kafka /etc/confluent /mnt/shared /opt/kafka/config /opt/kafka/logs)
writable+=(/tmp/kafka-logs /tmp/kraft-combined-logs /kafka)
mkdir -p "${writable[@]}" /var/lib/kafka/data /bitnami/kafka/data
chown -R node:root "${writable[@]}"
chmod -R g+w "${writable[@]}"
# The data directories are closed to all other users, also on the host that has the volume.
chmod o-rwx /var/lib/jackdaw /var/lib/kafka/data /bitnami/kafka/data /tmp/kafka-logs /tmp/kraft-combined-logs /kafka/data
