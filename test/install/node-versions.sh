# Shared by the install tests: creates a work directory, and installs Node.js releases from the npm registry.
work=$(mktemp -d)

skip() {
  echo "SKIPPED: $1" >&2
  exit 77
}

expect_registry() {
  npm view kafkajs version > /dev/null 2> "$work/view.log" ||
    skip "npm's registry cannot be reached: $(head -n 1 "$work/view.log")"
}

# with_node VERSION: installs that Node.js version with its license, and puts it first on the PATH.
with_node() {
  local prefix=$work/node-$1 name
  mkdir "$prefix"
  name=$(cd "$work" && npm pack --silent "node-linux-$(node -p process.arch)@$1" 2> "$work/pack.log") ||
    skip "cannot download Node $1: $(tail -n 1 "$work/pack.log")"
  tar -xzf "$work/$name" -C "$prefix" --strip-components 1 package/bin/node package/LICENSE
  export PATH=$prefix/bin:$PATH
}
