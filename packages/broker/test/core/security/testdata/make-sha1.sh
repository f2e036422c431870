#!/usr/bin/env bash
# Creates sha1.pem: a key that protects nothing, and its certificate, which a CA has signed with SHA-1.
set -euo pipefail
cd "$(dirname "$0")"
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out sha1.pem
authority=$(openssl req -x509 -key sha1.pem -subj /CN=authority -days 36500)
leaf=$(openssl req -new -key sha1.pem -subj /CN=localhost |
  openssl x509 -req -sha1 -CA <(echo "$authority") -CAkey sha1.pem -set_serial 2 -days 36500)
printf '%s\n' "$leaf" "$authority" >>sha1.pem

# The other files have the same key, and differ in which certificate is signed how.
key=$(openssl pkey -in sha1.pem)
rsa_key=$(openssl genpkey -quiet -algorithm RSA)

# issue NAME CA CA-KEY OPTION...: prints a certificate for the key.
issue() {
  openssl req -new -key sha1.pem -subj "/CN=$1" |
    openssl x509 -req -CA <(echo "$2") -CAkey <(echo "$3") -set_serial 2 -days 36500 "${@:4}"
}

root=$(openssl req -x509 -sha1 -key <(echo "$rsa_key") -subj /CN=root -days 36500)
intermediate=$(issue intermediate "$root" "$rsa_key" -sha1)
pss=(-sigopt rsa_padding_mode:pss)
printf '%s\n' "$key" "$(issue localhost "$intermediate" "$key" -sha256)" "$intermediate" >sha1-intermediate.pem
printf '%s\n' "$key" "$(issue localhost "$root" "$rsa_key" -sha1 "${pss[@]}")" >sha1-pss.pem
printf '%s\n' "$key" "$(issue localhost "$root" "$rsa_key" -sha256 "${pss[@]}")" "$root" >sha1-root.pem
