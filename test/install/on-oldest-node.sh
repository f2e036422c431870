#!/usr/bin/env bash
# Runs a command with the oldest Node.js that package.json allows, to find uses of newer APIs.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/install/node-versions.sh
source "$root/test/install/node-versions.sh"
trap 'rm -rf "$work"' EXIT

with_node "$(cd "$root" && node -p 'require("./package.json").engines.node.replace(">=", "")')"
echo "Node.js $(node --version)"
"$@"
