#!/usr/bin/env bash
# Tests the Helm chart on a real Kubernetes: builds the images of this tree and of 0.3.0, starts a single-node cluster, and runs
# main.ts with these arguments. Needs root, a Docker engine and micromamba. Exits with 77 if it cannot run here.
set -euo pipefail
cd "$(dirname "$0")/../.."
old_commit=488844ea
image=jackdaw:$(sed -n 's/^appVersion: //p' deploy/helm/jackdaw/Chart.yaml)

skip() {
  echo "SKIPPED: $1" >&2
  exit 77
}

[[ $(id -u) == 0 ]] && command -v apt-get >/dev/null || skip 'Kubernetes needs root on Debian'
command -v micromamba >/dev/null || skip 'Kubernetes is installed with micromamba, which is missing'
docker info >/dev/null 2>&1 || skip 'no container engine is available'
git cat-file -e "$old_commit^{commit}" 2>/dev/null || skip "this clone does not have $old_commit"

docker build --quiet -f deploy/Dockerfile -t "$image" .
git archive "$old_commit" | docker build --quiet -f deploy/Dockerfile -t jackdaw:0.3.0 -
.ci/kubernetes.sh up
trap '.ci/kubernetes.sh down' EXIT
docker save "$image" jackdaw:0.3.0 | .ci/kubernetes.sh load
.ci/kubernetes.sh run node dist/test/kubernetes/main.js "$@"
