#!/usr/bin/env bash
# Downloads Keycloak with Maven, unless it is cached, and runs main.ts with it.
set -euo pipefail
cd "$(dirname "$0")/../../.."
source .ci/commands.sh

version=26.7.3
cache=${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw
export KEYCLOAK_HOME=$cache/keycloak-$version

command -v java >/dev/null || skip 'Keycloak needs Java'
if [[ ! -d $KEYCLOAK_HOME ]]; then
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/download.XXXXXX")
  mvn -q -B dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:$version:tar.gz -DoutputDirectory="$work" ||
    skip 'Maven cannot fetch Keycloak'
  tar -xzf "$work"/*.tar.gz -C "$work"
  mv "$work/keycloak-$version" "$KEYCLOAK_HOME"
  rm -r "$work"
fi
program dist/test/sso/keycloak/main.js
