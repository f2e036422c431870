# Shared by the install tests: creates a work directory and installs other Node.js versions from the npm registry.
work=$(mktemp -d)
own_major=$(node -p 'process.versions.node.split(".")[0]')

skip() {
  echo "SKIPPED: $1" >&2
  exit 77
}

expect_registry() {
  npm view kafkajs version > /dev/null 2> "$work/view.log" ||
    skip "npm's registry cannot be reached: $(head -n 1 "$work/view.log")"
}

# with_node MAJOR: puts that Node.js version first on the PATH.
with_node() {
  local major=$1 name
  [ "$major" != "$own_major" ] || return 0
  if [ ! -x "$work/node-$major/bin/node" ]; then
    mkdir -p "$work/node-$major/bin"
    name=$(cd "$work" && npm pack --silent "node-linux-$(node -p process.arch)@$major" 2> "$work/pack.log") ||
      skip "cannot download Node $major: $(tail -n 1 "$work/pack.log")"
    tar -xzf "$work/$name" -C "$work/node-$major" package/bin/node
    mv "$work/node-$major/package/bin/node" "$work/node-$major/bin/node"
  fi
  export PATH=$work/node-$major/bin:$PATH
}
