#!/usr/bin/env bash
# Makes limited-authorities.pem anew, with openssl 3: authorities that may not sign everything, and what they signed. All have one
# key, which opens nothing; each certificate is found by its name.
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cat > "$work/extensions" <<END
[authority]
basicConstraints = critical, CA:TRUE
keyUsage = critical, keyCertSign
[may-not-sign]
basicConstraints = critical, CA:TRUE
keyUsage = critical, digitalSignature
[none-below]
basicConstraints = critical, CA:TRUE, pathlen:0
keyUsage = critical, keyCertSign
[other-names]
basicConstraints = critical, CA:TRUE
keyUsage = critical, keyCertSign
nameConstraints = critical, permitted;DNS:example.com
[machine]
basicConstraints = CA:FALSE
subjectAltName = DNS:localhost, IP:127.0.0.1
END
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$work/key"
issue() { # NAME ISSUER KIND
  openssl req -new -key "$work/key" -subj "/CN=$1" -out "$work/request" 2>/dev/null
  local signer=(-signkey "$work/key")
  [[ $2 == "$1" ]] || signer=(-CA "$work/$2" -CAkey "$work/key" -set_serial "0x$(openssl rand -hex 8)")
  openssl x509 -req -in "$work/request" "${signer[@]}" -days 36500 -extfile "$work/extensions" -extensions "$3" -out "$work/$1" 2>/dev/null
  cat "$work/$1" >> "$work/all"
}
issue root root authority
issue may-not-sign root may-not-sign
issue none-below root none-below
issue below none-below authority
issue other-names root other-names
for issuer in may-not-sign none-below below other-names; do issue "of-$issuer" $issuer machine; done
cat "$work/key" "$work/all" > limited-authorities.pem
