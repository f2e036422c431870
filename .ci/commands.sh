# Functions that the steps in .ci/steps.sh call. Each step runs in its own shell, which sources this file.

skip() {
  echo "SKIPPED: $*" >&2
  exit 77
}

# program FILE ARGUMENT...: runs a compiled program. tsc leaves old output behind, so the source must still exist.
program() {
  local source=${1/dist\//}
  source=${source%.js}.ts
  if [[ ! -f $source ]]; then
    echo "$source does not exist. If it was moved or renamed, update .ci/steps.sh." >&2
    exit 1
  fi
  exec node "$@"
}

at_low_priority() {
  renice -n 19 -p $$ >/dev/null
  "$@"
}

can_install() { [[ $(id -u) == 0 ]] && command -v apt-get >/dev/null; }

apt_install() {
  can_install || skip "not installed, and this user cannot install it: $*"
  apt-get install -y -qq --no-install-recommends "$@" >/dev/null 2>&1 ||
    { apt-get update -qq && apt-get install -y -qq --no-install-recommends "$@" >/dev/null; }
  echo "installed: $*"
}

# Fault injection needs packet filters, and a C compiler for the libraries that it preloads into brokers.
install_fault_tools() {
  local missing=()
  command -v ip >/dev/null || missing+=(iproute2)
  command -v iptables >/dev/null || missing+=(iptables)
  command -v cc >/dev/null || missing+=(gcc libc6-dev)
  ((${#missing[@]} == 0)) || apt_install "${missing[@]}"
}

install_browser() { command -v chromium >/dev/null || apt_install chromium; }

# with_php COMMAND...: installs PHP if it is missing.
with_php() {
  command -v php >/dev/null || apt_install php-cli
  "$@"
}

# with_peer_tools COMMAND...: installs the programs that the interface benchmark compares with, and GNU time, if they are missing.
with_peer_tools() {
  local name missing=()
  for name in kcat jq redis-server time; do type -P "$name" >/dev/null || missing+=("$name"); done
  ((${#missing[@]} == 0)) || apt_install "${missing[@]}"
  "$@"
}

# with_mkfs COMMAND...: installs the tools that format XFS, ext4 and btrfs if they are missing.
with_mkfs() {
  local missing=()
  command -v mkfs.xfs >/dev/null || missing+=(xfsprogs)
  command -v mkfs.ext4 >/dev/null || missing+=(e2fsprogs)
  command -v mkfs.btrfs >/dev/null || missing+=(btrfs-progs)
  ((${#missing[@]} == 0)) || apt_install "${missing[@]}"
  "$@"
}

# with_docker COMMAND...: starts a container engine for the command if none is running.
with_docker() {
  if ! docker info >/dev/null 2>&1 && can_install; then
    trap '.ci/docker-engine.sh down' EXIT
    .ci/docker-engine.sh up || skip 'no container engine is available'
  fi
  # `program` replaces its shell, which would discard the trap.
  ("$@")
}

# with_helm COMMAND...: installs helm from conda-forge if it is missing.
with_helm() {
  local helm=${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw/helm
  if ! command -v helm >/dev/null && command -v micromamba >/dev/null; then
    [[ -x $helm/bin/helm ]] || micromamba create -y -q -p "$helm" -c conda-forge kubernetes-helm >/dev/null ||
      skip 'helm is not available'
    export PATH=$PATH:$helm/bin
  fi
  "$@"
}

# actionlint uses shellcheck for the scripts inside workflows.
workflows() {
  local tools=${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw/actionlint
  if ! command -v actionlint >/dev/null; then
    [[ -x $tools/bin/actionlint ]] || micromamba create -y -q -p "$tools" -c conda-forge actionlint shellcheck >/dev/null ||
      skip 'actionlint is not available'
    export PATH=$PATH:$tools/bin
  fi
  actionlint .github/workflows/*.yml
}
