#!/usr/bin/env bash
# Runs a command against a real S3 server on loopback, and removes the server and its data afterwards.
#
#   test/storage/run.sh seaweedfs|minio COMMAND...
#
# The command gets AWS_ENDPOINT_URL, the other AWS variables, S3_BUCKET and S3_SERVER. The server is installed from conda-forge
# on first use. It listens on JACKDAW_TEST_S3_PORT or a free port, and SeaweedFS also on the seven ports above that.
set -euo pipefail

case ${1:-} in
  seaweedfs) package=seaweedfs executable=weed ;;
  minio) package=minio-server executable=minio ;;
  *) echo "usage: $0 seaweedfs|minio COMMAND..." >&2 && exit 2 ;;
esac

# Prints the first of eight free ports. The search starts at a random one, because two servers may start at the same time.
free_ports() {
  node --input-type=module -e "
    import { createServer } from 'node:net';
    const isFree = (port) => new Promise((resolve) => {
      const server = createServer().on('error', () => resolve(false));
      server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
    });
    let first;
    do first = 10_000 + 8 * Math.floor(Math.random() * 1_000);
    while ((await Promise.all(Array.from({ length: 8 }, (_, i) => isFree(first + i)))).includes(false));
    console.log(String(first));"
}

port=${JACKDAW_TEST_S3_PORT:-$(free_ports)}
installation=${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw/$package

# Inherited AWS settings must not redirect a test to a real account.
unset "${!AWS_@}"
export S3_SERVER=$1 S3_BUCKET=jackdaw-test AWS_ENDPOINT_URL=http://127.0.0.1:$port AWS_REGION=us-east-1
export AWS_ACCESS_KEY_ID=test-key AWS_SECRET_ACCESS_KEY=test-secret
shift

if [[ ! -x $installation/bin/$executable ]] && ! micromamba create -y -q -p "$installation" -c conda-forge "$package" >&2; then
  echo "SKIPPED: $package cannot be installed with micromamba" >&2
  exit 77
fi

run_seaweedfs() {
  local keys="{\"accessKey\": \"$AWS_ACCESS_KEY_ID\", \"secretKey\": \"$AWS_SECRET_ACCESS_KEY\"}"
  echo "{\"identities\": [{\"name\": \"test\", \"actions\": [\"Admin\"], \"credentials\": [$keys]}]}" >identities.json
  local options=(-dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false)
  options+=(-master.volumeSizeLimitMB=1024 -volume.max=64 -filer.localSocket=filer.sock)
  options+=(-s3 -s3.config=identities.json -s3.localSocket=s3.sock -s3.port.iceberg=0)
  local next=$port component
  for component in s3 master volume filer; do
    options+=("-$component.port=$next" "-$component.port.grpc=$((next + 1))")
    next=$((next + 2))
  done
  exec env -i "$installation/bin/weed" server "${options[@]}"
}

run_minio() {
  exec env -i HOME="$PWD" MINIO_ROOT_USER="$AWS_ACCESS_KEY_ID" MINIO_ROOT_PASSWORD="$AWS_SECRET_ACCESS_KEY" MINIO_UPDATE=off \
    MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off "$installation/bin/minio" server --quiet --address "127.0.0.1:$port" data
}

# s3 METHOD PATH [CURL-OPTION...]: sends a signed request, and fails unless it succeeds.
s3() {
  curl --silent --fail --output /dev/null --max-time 20 --noproxy '*' --request "$1" \
    --aws-sigv4 "aws:amz:$AWS_REGION:s3" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "$AWS_ENDPOINT_URL/$2"
}

directory=$(mktemp -d)
mkdir "$directory/data"
(cd "$directory" && "run_$S3_SERVER") </dev/null >"$directory/log" 2>&1 &
server=$!
trap 'kill -KILL "$server" 2>/dev/null || true; wait "$server" 2>/dev/null || true; rm -rf "$directory"' EXIT

# Both servers accept connections before they can store an object.
deadline=$((SECONDS + 120))
until s3 PUT "$S3_BUCKET"; s3 PUT "$S3_BUCKET/ready" --data ready; do
  if ((SECONDS > deadline)) || ! kill -0 "$server" 2>/dev/null; then
    tail -n 20 "$directory/log" >&2
    echo "$S3_SERVER did not start" >&2
    exit 1
  fi
  sleep 0.5
done
s3 DELETE "$S3_BUCKET/ready"

"$@"
