#!/usr/bin/env bash
# Builds a release from a fresh clone of HEAD, and uses each of its files. Requires docker, helm, dpkg-deb and the npm registry.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)

for program in docker helm dpkg-deb; do
  command -v $program >/dev/null || { echo "SKIPPED: $program is not installed" && exit 77; }
done
docker info >/dev/null 2>&1 || { echo 'SKIPPED: no container engine is running' && exit 77; }

work=$(mktemp -d)
image=jackdaw-release-test:$$
finish() {
  # `timeout` sends SIGTERM twice, and the second one would abort the cleanup.
  trap '' TERM
  docker rmi --no-prune "$image" >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap finish EXIT

git clone -q "$top" "$work/clone"
cd "$work/clone"
version=$(node -p "require('./package.json').version")

# expect_rejected TEXT ARGUMENT...
expect_rejected() {
  if scripts/release.sh "${@:2}" 2>"$work/error"; then echo "not rejected: $1" && return 1; fi
  grep -qF "$1" "$work/error" || { cat "$work/error" && return 1; }
}
expect_rejected 'does not match version' --tag v0.0.1
expect_rejected 'is not empty' "$work"
echo >>README.md
expect_rejected 'uncommitted changes'
git checkout -q README.md
echo 'ok    a wrong tag, a used directory and uncommitted changes are rejected'

scripts/release.sh --image "$image" "$work/release" >"$work/build.log" 2>&1 || { tail -n 40 "$work/build.log" && exit 1; }
cd "$work/release"
ls -1sh
sha256sum --check --quiet SHA256SUMS
[[ $(wc -l <SHA256SUMS) == 7 && $(find . -type f | wc -l) == 8 ]]
echo 'ok    the checksums cover all seven files'

npm install --silent --ignore-scripts --prefix "$work/npm" "./jackdaw-$version.tgz" ./jackdaw-{testing,queue}-"$version".tgz
[[ $("$work/npm/node_modules/.bin/jackdaw" --version) == *"$version"* ]]
(cd "$work/npm" && node -e "require('jackdaw/queue'); require('@jackdaw/testing'); require('@jackdaw/queue')")
echo 'ok    the npm packages install and load'

[[ $(helm template events jackdaw-chart-*.tgz --set listeners.client.protocol=PLAINTEXT) == *"jackdaw:$version"* ]]
echo "ok    the chart renders, and refers to image $version"

docker rmi --no-prune "$image" >/dev/null
docker load -q -i jackdaw-image-*.tar.gz >/dev/null
in_image() { docker run --rm --network none --entrypoint "$1" "$image" "${@:2}"; }
[[ $(in_image jackdaw --version) == *"$version"* ]]
in_image grep -q 'Node.js is licensed for use' /usr/local/share/doc/node/LICENSE
echo "ok    the image loads and runs, and has the license of Node.js"

dpkg-deb -x jackdaw_"$version"_*.deb "$work/deb"
nodes_in() {
  node -p "require('$1').components.filter(({ name }) => name === 'node').map(({ version }) => 'v' + version).join()"
}
node_version=$(nodes_in "$PWD/jackdaw-$version.cdx.json")
[[ $node_version == "$(in_image node --version)" && $node_version == "$("$work/deb/usr/lib/jackdaw/node" --version)" ]]
[[ $node_version == "$(nodes_in "$work/deb/usr/share/doc/jackdaw/sbom.json")" ]]
echo "ok    the SBOM names Node.js $node_version, which the image and the Debian package contain"
