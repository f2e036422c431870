#!/usr/bin/env bash
# Installs the Debian package in a chroot, uses it, upgrades it with existing data, and removes it. Requires root, Debian or
# Ubuntu with dpkg-deb, a package mirror and the npm registry.
set -euo pipefail
cd "$(dirname "$0")/../.."

# shellcheck source=test/install/node-versions.sh
source test/install/node-versions.sh
trap 'rm -rf "$work"' EXIT

[[ $(id -u) == 0 ]] || skip 'creating a Debian chroot requires root'
command -v dpkg-deb >/dev/null || skip 'dpkg-deb is not installed'
command -v debootstrap >/dev/null || { apt-get update -qq && apt-get install -y -qq debootstrap; } >/dev/null 2>&1 ||
  skip 'cannot install debootstrap'

broker=
finish() {
  # `timeout` sends SIGTERM twice, and the second one would abort the cleanup.
  trap '' TERM
  [[ -z $broker ]] || kill "$broker" 2>/dev/null || true
  wait
  umount "$work/debian/proc" 2>/dev/null || true
  rm -rf "$work"
}
trap finish EXIT

# The package needs the license of Node.js, which not every installation has.
with_node "$(node -p process.versions.node)"
DPKG_DEB_COMPRESSOR_LEVEL=0 VERSION=1.0.0 deploy/debian/build.sh "$work"
# Repackage with a higher version, so that dpkg performs an upgrade.
dpkg-deb -R "$work"/jackdaw_1.0.0_*.deb "$work/next"
sed -i 's/^Version: .*/Version: 1.1.0/' "$work/next/DEBIAN/control"
dpkg-deb --build --root-owner-group -Znone "$work/next" "$work/jackdaw_1.1.0_$(dpkg --print-architecture).deb" >/dev/null
debootstrap --variant=minbase --include=libatomic1 bookworm "$work/debian" >"$work/debootstrap.log" 2>&1 ||
  skip "debootstrap failed: $(tail -n 1 "$work/debootstrap.log")"
mount -t proc proc "$work/debian/proc"
mkdir "$work/debian/packages"
cp "$work"/*.deb "$work/debian/packages"

inside() { env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root chroot "$work/debian" "$@"; }

# A chroot has no systemd, so run the command of the unit in $1 directly as its user.
start() {
  local words
  words=$(sed -n 's/^ExecStart=//p' "$work/debian/usr/lib/systemd/system/$1")
  words=${words//'${BROKERS}'/2}
  read -ra words <<<"${words//%i/1}"
  env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot --userspec=jackdaw:jackdaw "$work/debian" "${words[@]}" \
    >"$work/broker.log" 2>&1 &
  broker=$!
  local tries
  for tries in {1..60}; do
    ! inside jackdaw -q -b "$address" cluster info >/dev/null 2>&1 || return 0
    sleep 0.5
  done
  cat "$work/broker.log"
  return 1
}
stop() {
  kill "$broker"
  wait "$broker" || true
  broker=
}
# Set a free port in the config file, which the upgrade must preserve.
configure() {
  local port=$((10000 + RANDOM % 10000))
  address=127.0.0.1:$port
  printf 'listeners=PLAINTEXT://%s,CONTROLLER://127.0.0.1:%d\nadmin.port=0\n' "$address" $((port + 1)) \
    >>"$work/debian/etc/jackdaw/server.properties"
  # Only a broker that has an authorizer or requires a login accepts password resets.
  printf 'authorizer.class.name=StandardAuthorizer\nsuper.users=User:ANONYMOUS\n' >>"$work/debian/etc/jackdaw/server.properties"
}

inside dpkg -i /packages/jackdaw_1.0.0_"$(dpkg --print-architecture)".deb
[[ $(stat -c %a "$work/debian/etc/jackdaw/server.properties") == 640 ]]
doc=$work/debian/usr/share/doc/jackdaw
grep -q 'Node.js is licensed for use' "$doc/LICENSE.node"
for page in $(grep -oE 'docs/[a-z/-]+\.md' packages/cli/dist/jackdaw.cjs | sort -u); do
  [[ -f $doc/$page ]] || { echo "the package lacks $page" && exit 1; }
done
echo 'ok    the package has the license of Node.js, and the pages that messages refer to'
configure
start jackdaw@.service
inside jackdaw -b "$address" topic create orders >/dev/null
echo 'before the upgrade' | inside jackdaw -b "$address" produce orders
echo 'ok    the package installs, and the configured broker starts and accepts a record'

reset=(jackdaw server reset-password admin --data-dir /var/lib/jackdaw/data --mechanism SCRAM-SHA-512 --password-file -)
[[ $(echo secret | inside runuser -u nobody -- "${reset[@]}" 2>&1) == *PERMISSION_DENIED* ]]
[[ -z $(inside jackdaw -b "$address" user list -o name) ]]
echo secret | inside "${reset[@]}" >/dev/null
[[ $(inside jackdaw -b "$address" user list -o name) == admin ]]
stop
echo 'ok    root can reset a password, and another OS user cannot'

inside dpkg -i /packages/jackdaw_1.1.0_"$(dpkg --print-architecture)".deb
grep -q "$address" "$work/debian/etc/jackdaw/server.properties"
start jackdaw.service
[[ $(inside jackdaw -b "$address" consume orders --from-beginning -n 1 2>/dev/null) == 'before the upgrade' ]]
[[ $(inside jackdaw -b "$address" broker list -o name | wc -l) == 2 ]]
stop
echo 'ok    an upgrade preserves the configuration and the data, and jackdaw.service adds a broker to them'

# Create the links that `systemctl enable` would, and one of another package.
wants=$work/debian/etc/systemd/system/multi-user.target.wants
mkdir -p "$wants"
ln -s /lib/systemd/system/jackdaw.service "$wants/jackdaw.service"
ln -s /lib/systemd/system/jackdaw@.service "$wants/jackdaw@2.service"
ln -s /lib/systemd/system/other.service "$wants/other.service"
inside dpkg --remove jackdaw
[[ -L $wants/jackdaw.service ]]
[[ ! -e $work/debian/usr/bin/jackdaw && -f $work/debian/etc/jackdaw/server.properties ]]
inside dpkg --purge jackdaw
[[ ! -e $work/debian/etc/jackdaw/server.properties && -d $work/debian/var/lib/jackdaw/data/orders-0 ]]
[[ ! -L $wants/jackdaw.service && ! -L $wants/jackdaw@2.service && -L $wants/other.service ]]
echo 'ok    purging the package leaves only the data'

if command -v systemd-analyze >/dev/null; then
  install -D -m 0644 deploy/debian/jackdaw@.service "$work/units/jackdaw@1.service"
  install -m 0644 deploy/debian/jackdaw.service "$work/units"
  for unit in "$work"/units/*.service; do
    sed -i 's#/usr/bin/jackdaw#/bin/true#' "$unit"
    systemd-analyze verify "$unit"
    systemd-analyze security --offline=true --threshold=30 "$unit" | tail -n 1
  done
fi
