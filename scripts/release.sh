#!/usr/bin/env bash
# Builds the release files of the checked-out commit. It publishes nothing. See docs/internals/releasing.md.
#
#   scripts/release.sh [--tag vVERSION] [--image NAME] [DIRECTORY]
#
#   --tag        fails unless this git tag matches the version, and the changelog no longer calls it unreleased
#   --image      the image's name and tag; the default is jackdaw:VERSION
#   DIRECTORY    where the files go, which must be new or empty; the default is tmp/release
set -euo pipefail
top=$(cd "$(dirname "$0")/.." && pwd)

fail() {
  echo "error: $1" >&2
  exit 2
}
step() { printf '\n--- %s\n' "$1"; }

tag='' image='' target=''
while (($# > 0)); do
  case $1 in
    --tag) tag=${2:?--tag needs a value} && shift ;;
    --image) image=${2:?--image needs a value} && shift ;;
    -*) sed -n '2,8s/^# \?//p' "$0" >&2 && exit 2 ;;
    *) [[ -z $target ]] || fail "expected one directory, but got $target and $1" && target=$1 ;;
  esac
  shift
done
target=$(realpath -m "${target:-$top/tmp/release}")
cd "$top"

[[ -z $(git status --porcelain) ]] || fail 'the checkout has uncommitted changes, which would not be built; commit or stash them'
[[ ! -e $target || -z $(ls -A "$target") ]] || fail "$target is not empty; remove it, or name another directory"
version=$(node -p "require('./package.json').version")
for file in deploy/helm/jackdaw/Chart.yaml deploy/Dockerfile packages/client/src/software-version.ts; do
  grep -E 'appVersion:|ARG VERSION=|softwareVersion =' "$file" | grep -qwF "$version" ||
    fail "$file does not have version $version, as package.json does; update it"
done
if [[ -n $tag ]]; then
  [[ $tag == "v$version" ]] || fail "tag $tag does not match version $version in package.json; tag the commit as v$version"
  grep -qxF "## $version" CHANGELOG.md || fail "CHANGELOG.md has no heading '## $version'; remove '(unreleased)' from it"
fi
for program in npm docker helm dpkg-deb; do
  command -v $program >/dev/null || fail "$program is not installed; a release needs npm, docker, helm and dpkg-deb"
done
image=${image:-jackdaw:$version}

work=$(mktemp -d)
container=
finish() {
  [[ -z $container ]] || docker rm -fv "$container" >/dev/null
  rm -rf "$work"
}
trap finish EXIT
out=$work/out
mkdir -p "$out" "$work/source" "$work/node/bin"
revision=$(git rev-parse HEAD)
# Build in an export, so that old compiler output and ignored files cannot get into a package.
git archive HEAD | tar -x -C "$work/source"
cd "$work/source"

step "the image $image"
docker build -f deploy/Dockerfile --build-arg "VERSION=$version" --build-arg "REVISION=$revision" -t "$image" .
docker save "$image" | gzip >"$out/jackdaw-image-$version-$(docker image inspect -f '{{.Architecture}}' "$image").tar.gz"

# Build the rest with the image's Node.js. The Debian package then bundles the same one, and one SBOM describes both.
container=$(docker create "$image")
docker cp "$container:/usr/local/bin/node" "$work/node/bin/node"
docker cp "$container:/usr/local/share/doc/node/LICENSE" "$work/node/LICENSE"
docker cp "$container:/app/sbom.json" "$out/jackdaw-$version.cdx.json"
export PATH=$work/node/bin:$PATH

step "the npm packages, with Node.js $(node --version)"
npm ci --ignore-scripts
npm run --silent build
npm pack --silent --ignore-scripts --pack-destination "$out"
npm run --silent pack:testing -- --silent --pack-destination "$out"
npm run --silent pack:queue -- --silent --pack-destination "$out"

step 'the Debian package'
VERSION=$version deploy/debian/build.sh "$out"

step 'the Helm chart'
helm package deploy/helm/jackdaw --destination "$work/chart"
# Helm's name for the file has the same form as npm's.
chart=$(basename "$work"/chart/*.tgz)
mv "$work/chart/$chart" "$out/jackdaw-chart-${chart#jackdaw-}"

(cd "$out" && sha256sum -- * >"$work/SHA256SUMS")
mkdir -p "$target"
mv "$out"/* "$work/SHA256SUMS" "$target"
step "Jackdaw $version ($revision) is in $target"
ls -1sh "$target"
