#!/usr/bin/env bash
# Tests the Helm chart on a real Kubernetes: builds the images of this tree and of earlier releases, and runs main.ts with these
# arguments. It starts a cluster for the run, unless .ci/kubernetes.sh already has one running, which then stays up. Needs root, a
# Docker engine and micromamba. Exits with 77 if it cannot run here.
set -euo pipefail
cd "$(dirname "$0")/../.."
images=("jackdaw:$(sed -n 's/^appVersion: //p' deploy/helm/jackdaw/Chart.yaml)")
# The image tag and the commit of each earlier release.
releases=(last-release:88a1cfc9e)
workers=4
[[ " $* " == *' --several-nodes '* ]] || workers=0

skip() {
  echo "SKIPPED: $1" >&2
  exit 77
}

[[ $(id -u) == 0 ]] && command -v apt-get >/dev/null || skip 'Kubernetes needs root on Debian'
command -v micromamba >/dev/null || skip 'Kubernetes is installed with micromamba, which is missing'
docker info >/dev/null 2>&1 || skip 'no container engine is available'

docker build --quiet -f deploy/Dockerfile -t "${images[0]}" .
for release in "${releases[@]}"; do
  git cat-file -e "${release#*:}^{commit}" 2>/dev/null || skip "this clone does not have ${release#*:}"
  images+=("jackdaw:${release%:*}")
  git archive "${release#*:}" | docker build --quiet -f deploy/Dockerfile -t "${images[-1]}" -
done
if ! .ci/kubernetes.sh run true 2>/dev/null; then
  trap '.ci/kubernetes.sh down' EXIT
  .ci/kubernetes.sh up $workers
fi
docker save "${images[@]}" | .ci/kubernetes.sh load
.ci/kubernetes.sh run node dist/test/kubernetes/main.js "$@"
