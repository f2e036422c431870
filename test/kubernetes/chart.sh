#!/usr/bin/env bash
# Checks the Helm chart without a cluster: lints it with realistic values, runs rendering.ts, validates the output against several
# Kubernetes versions' schemas, and verifies that deploy/kubernetes/jackdaw.yaml is up to date. Requires helm, and Python for the
# schemas.
#
#   test/kubernetes/chart.sh            checks
#   test/kubernetes/chart.sh --write    writes deploy/kubernetes/jackdaw.yaml
set -euo pipefail
cd "$(dirname "$0")/../.."

chart=deploy/helm/jackdaw
manifests=deploy/kubernetes/jackdaw.yaml
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

command -v helm >/dev/null || { echo 'SKIPPED: the command helm is not here'; exit 77; }

# Hooks are omitted, because only Helm can run them. The pods read their namespace from the environment. Whoever
# applies the file has not chosen to give up logins or ACLs, so it lacks the lines that would turn them off.
plain() {
  cat <<'TEXT'
# Three brokers without Helm, in any namespace: kubectl apply -n NAMESPACE -f jackdaw.yaml
# They require no login, so any pod that can reach them can read and write all records. The Helm chart requires logins.
# Generated from deploy/helm/jackdaw by test/kubernetes/chart.sh --write. See docs/operate/kubernetes.md.
TEXT
  helm template jackdaw "$chart" --namespace placeholder --no-hooks --set listeners.client.protocol=PLAINTEXT \
    --set 'extraEnv[0].name=POD_NAMESPACE,extraEnv[0].valueFrom.fieldRef.fieldPath=metadata.namespace' |
    sed '/^# Source: /d; /helm.sh\/chart/d; s/managed-by: Helm/managed-by: kubectl/; /^  namespace: /d; s/ *$//
      /^ *authorizer.class.name=$/d; /^ *jackdaw.anonymous.clients.allowed=/d
      /domain=/s/placeholder/$POD_NAMESPACE/; s/placeholder/${env:POD_NAMESPACE}/g' | cat -s
}

if [[ ${1:-} == --write ]]; then
  mkdir -p "$(dirname "$manifests")"
  plain >"$manifests"
  exit
fi

plain | diff -u "$manifests" - || {
  echo "$manifests is not what the chart makes: run test/kubernetes/chart.sh --write" >&2
  exit 1
}

# Without a cluster, the chart can neither choose a protocol nor keep a generated password.
cat >"$work/required.yml" <<'TEXT'
listeners: { client: { protocol: SASL_PLAINTEXT } }
auth: { existingSecret: logins }
metrics: { existingSecret: metrics }
TEXT
for values in test/kubernetes/values/*.yaml; do
  name=$(basename "$values" .yaml)
  helm lint --strict --quiet "$chart" -f "$work/required.yml" -f "$values"
  helm template demo "$chart" -f "$work/required.yml" -f "$values" >"$work/$name.yaml"
done
echo "templates made from $(ls "$work"/*.yaml | wc -l) files of values"

node dist/test/kubernetes/rendering.js

python3 -m venv "$work/python" 2>/dev/null &&
  "$work/python/bin/pip" install --quiet --disable-pip-version-check kubernetes-validate || {
  echo 'the schemas of Kubernetes were not checked: there is no Python with pip'
  exit 0
}
for version in 1.27.0 1.31.0 1.36.0 1.37.0; do
  "$work/python/bin/kubernetes-validate" --strict --quiet --no-warn -k "$version" "$work"/*.yaml
  echo "the schemas of Kubernetes $version accept them"
done
