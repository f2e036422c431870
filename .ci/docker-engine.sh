#!/usr/bin/env bash
# Sets up a Docker engine with Compose on a Debian machine that can reach Debian's and npm's packages, but no image registry. Run
# it as root:
#
#   docker-engine.sh up      installs what is missing, starts the engine, and builds the base images of deploy/Dockerfile
#   docker-engine.sh down    stops the engine, if `up` started it; packages and images stay, so the next `up` takes seconds
#
# The base images are substitutes for Docker's official Debian and Node.js images. The Node.js ones have Node and npm in
# /usr/local and the user `node`. They also trust this machine's CA certificates, so that `npm ci` works inside a build.
set -euo pipefail
top=$(cd "$(dirname "$0")/.." && pwd)
# The Kubernetes tests also build the image of 0.8.0, which is based on Node.js 24.
majors=("$(sed -n 's/^ARG NODE_MAJOR=//p' "$top/deploy/Dockerfile")" 24)
release=bookworm
plain=debian:$release-slim
# A separate pid file ensures that this script never stops an engine that it did not start.
pid_file=/run/jackdaw-docker-engine.pid
log=/var/log/jackdaw-docker-engine.log
certificates=/etc/ssl/certs/ca-certificates.crt

install_packages() {
  local missing=()
  command -v dockerd >/dev/null || missing+=(docker.io iptables)
  command -v docker-compose >/dev/null || docker compose version >/dev/null 2>&1 || missing+=(docker-compose)
  command -v mmdebstrap >/dev/null || missing+=(mmdebstrap)
  ((${#missing[@]} > 0)) || return 0
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}

start_engine() {
  local tries
  ! docker info >/dev/null 2>&1 || return 0
  setsid dockerd --pidfile "$pid_file" >"$log" 2>&1 </dev/null &
  for tries in {1..120}; do
    ! docker info >/dev/null 2>&1 || return 0
    sleep 0.5
  done
  tail -n 20 "$log" >&2
  return 1
}

# make_base_image IMAGE MAJOR: builds a minimal Debian image, and adds Node and npm from the npm registry.
make_base_image() (
  image=$1 major=$2
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  mkdir -p "$work/node" "$work/npm"
  (
    cd "$work"
    tar -xzf "$(npm pack --silent "node-linux-$(node -p process.arch)@$major")" -C node --strip-components 1
    tar -xzf "$(npm pack --silent npm@11)" -C npm --strip-components 1
  )
  cat >"$work/customize" <<END
#!/bin/sh
set -e
install -m 755 "$work/node/bin/node" "\$1/usr/local/bin/node"
install -m 644 "$work/node/LICENSE" "\$1/usr/local/LICENSE"
mkdir -p "\$1/usr/local/lib/node_modules"
cp -r "$work/npm" "\$1/usr/local/lib/node_modules/npm"
ln -s ../lib/node_modules/npm/bin/npm-cli.js "\$1/usr/local/bin/npm"
ln -s ../lib/node_modules/npm/bin/npx-cli.js "\$1/usr/local/bin/npx"
chroot "\$1" useradd --uid 1000 --create-home --shell /bin/bash node
cp $certificates "\$1$certificates"
END
  chmod 755 "$work" "$work/customize"
  mmdebstrap --quiet --variant=minbase --include=ca-certificates,libatomic1 --customize-hook="$work/customize" "$release" - |
    docker import --change "ENV NODE_EXTRA_CA_CERTS=$certificates" --change 'CMD ["node"]' - "$image" >/dev/null
)

make_plain_image() {
  mmdebstrap --quiet --variant=minbase "$release" - | docker import --change 'CMD ["bash"]' - "$plain" >/dev/null
}

# deploy/Dockerfile needs the license of Node.js, so an image without it is rebuilt.
has_base_image() {
  docker image inspect "$1" >/dev/null 2>&1 && docker run --rm --network none "$1" test -f /usr/local/LICENSE
}

up() {
  local major images=()
  install_packages
  start_engine
  for major in "${majors[@]}"; do
    images+=("node:$major-$release-slim")
    has_base_image "${images[-1]}" || make_base_image "${images[-1]}" "$major"
  done
  docker image inspect "$plain" >/dev/null 2>&1 || make_plain_image
  echo "Docker $(docker version --format '{{.Server.Version}}') runs and has ${images[*]} and $plain"
}

down() {
  local pid
  [[ -f $pid_file ]] || return 0
  pid=$(cat "$pid_file")
  kill "$pid"
  while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  echo "Docker's engine has stopped"
}

case ${1:-} in
  up | down) "$1" ;;
  *)
    echo "usage: $0 up|down" >&2
    exit 2
    ;;
esac
