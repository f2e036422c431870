# Sourced by the scripts that run an earlier release. `root` is this repository.

# build_release COMMIT DIRECTORY: installs and builds the release in a new directory.
build_release() {
  mkdir "$2"
  git -C "$root" archive "$1" | tar -x -C "$2"
  # `npm ci` builds the release. Compiling only its packages, without tests and type checks, saves most of that time.
  sed -i.orig -E 's|"build": "tsc -b[^&]*|"build": "tsc -b --noCheck packages/*/tsconfig.json |' "$2/package.json"
  (cd "$2" && npm ci --silent --no-audit --no-fund > install.log 2>&1) ||
    { tail -n 5 "$2/install.log" && echo "FAIL  $1 cannot be installed" && exit 1; } >&2
}
