#!/usr/bin/env bash
# Builds the Debian package: deploy/debian/build.sh [DIRECTORY]
# Debian 12's Node.js is too old, so the package bundles the one on the PATH. Requires a built tree, the npm registry and
# dpkg-deb.
set -euo pipefail
target=$(cd "${1:-.}" && pwd)
cd "$(dirname "$0")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
version=${VERSION:-$(node -p "require('./package.json').version")}
architecture=$(dpkg --print-architecture)

node=$(node -p process.execPath)
# Fails if this Node.js is too old for Jackdaw.
"$node" packages/cli/bin/jackdaw.js --version >/dev/null
# The archives of nodejs.org have the license above bin, and distributions put it with their documentation.
prefix=$(dirname "$(dirname "$node")")
for node_license in "$prefix"/{LICENSE,share/doc/nodejs/LICENSE,share/doc/nodejs/copyright} ''; do
  ! grep -qs Node.js "$node_license" || break
done
if [[ -z $node_license ]]; then
  echo "error: the license of $node is not in $prefix/LICENSE; use a complete Node.js installation" >&2
  exit 1
fi

install -d "$root/DEBIAN" "$root"/usr/{bin,lib/jackdaw,share/doc/jackdaw} "$root/usr/lib/systemd/system" "$root/etc/jackdaw"
package=$(npm pack --silent --ignore-scripts --pack-destination "$work")
npm install --silent --no-audit --no-fund --ignore-scripts --omit=dev --prefix "$root/usr/lib/jackdaw" "$work/$package"
rm -f "$root"/usr/lib/jackdaw/package*.json
find "$root/usr/lib/jackdaw" -type f \( -name '*.map' -o -name '*.d.ts' \) -delete
find "$root/usr/lib/jackdaw" -mindepth 1 -path '*/prebuilds/*' -type d ! -name "linux-$(node -p process.arch)*" -prune \
  -exec rm -r {} +
install -m 0755 "$node" "$root/usr/lib/jackdaw/node"
strip --strip-debug "$root/usr/lib/jackdaw/node" 2>/dev/null || true

cat >"$root/usr/bin/jackdaw" <<'TEXT'
#!/bin/sh
exec /usr/lib/jackdaw/node /usr/lib/jackdaw/node_modules/jackdaw/packages/cli/bin/jackdaw.js "$@"
TEXT
chmod 0755 "$root/usr/bin/jackdaw"
install -m 0644 deploy/debian/jackdaw{,@}.service "$root/usr/lib/systemd/system"
install -m 0640 deploy/debian/server.properties "$root/etc/jackdaw"
doc=$root/usr/share/doc/jackdaw
# Error messages refer to pages of the manual.
cp -r ./*.md docs "$doc"
cp LICENSE "$doc/copyright"
cp "$node_license" "$doc/LICENSE.node"
cp packages/cli/dist/licenses.txt "$doc/LICENSE.bundled"
node scripts/sbom.mjs >"$doc/sbom.json"
chmod -R u=rwX,go=rX "$doc"
install -m 0755 deploy/debian/{postinst,prerm,postrm} "$root/DEBIAN"
echo /etc/jackdaw/server.properties >"$root/DEBIAN/conffiles"
cat >"$root/DEBIAN/control" <<TEXT
Package: jackdaw
Version: $version
Architecture: $architecture
Maintainer: The Jackdaw authors <jackdaw@localhost>
Section: net
Priority: optional
Installed-Size: $(du -sk "$root" | cut -f1)
Depends: libatomic1, libc6 (>= 2.28), libstdc++6, passwd
Description: Kafka-protocol broker cluster
 A durable, replicated event log that Kafka's clients use unchanged, with a built-in
 metadata quorum and a web console. No Java is needed.
TEXT
file=$target/jackdaw_${version}_$architecture.deb
dpkg-deb --build --root-owner-group -Zxz "$root" "$file" >/dev/null
echo "$file: $(du -m "$file" | cut -f1) MB"
