#!/usr/bin/env bash
# Runs a command as a developer would: without root, and in a copy of this tree whose path has spaces and accents.
# The copy has the installed dependencies but no build output, so the command must build what it needs, as `npm test` does.
#
#   as-user.sh COMMAND...
#
# Root runs the command as `nobody`. Exits with the command's code, or with 77 and a line that says "SKIPPED:" and why.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
trap 'rm -rf "$work"' EXIT

home="$work/Zoë Müller"
clone="$home/Mes projets/jackdaw (été)"
mkdir -p "$clone" "$work/bin"
tar -C "$root" -c --anchored --no-wildcards-match-slash --exclude={./.git,./data,./tmp,./dist,'./packages/*/dist'} \
  --exclude=./node_modules/.cache . | tar -C "$clone" -x
# Node.js may be installed in a directory that only root can read.
cp "$(node -p process.execPath)" "$work/bin/node"

switch_user=()
if [ "$(id -u)" = 0 ]; then
  command -v setpriv > /dev/null || skip 'setpriv is not installed'
  chown -hR nobody: "$work"
  switch_user=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi
cd "$clone"
${switch_user[@]+"${switch_user[@]}"} env -i HOME="$home" PATH="$work/bin:$PATH" LANG=C.UTF-8 \
  ${TEST_SEED:+"TEST_SEED=$TEST_SEED"} "$@"
