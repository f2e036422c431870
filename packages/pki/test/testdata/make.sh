#!/usr/bin/env bash
# Makes the key stores beside it anew, with openssl 3 and the keytool of Java 17: one broker's key with its authority, in every
# format that people have. The keys open nothing.
set -euo pipefail
cd "$(dirname "$0")"
rm -f -- *.p12 *.jks *.pem
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
days=36500
openssl req -x509 -newkey rsa:2048 -nodes -keyout "$work/ca.key" -out trust.pem -days $days -subj /CN=authority 2>/dev/null
issue() { # NAME, then the options that make its key
  openssl req -newkey "${@:2}" -nodes -keyout "$work/$1.key" -out "$work/$1.csr" -subj /CN=broker 2>/dev/null
  openssl x509 -req -in "$work/$1.csr" -CA trust.pem -CAkey "$work/ca.key" -CAcreateserial -days $days -out "$work/$1.crt" 2>/dev/null
}
issue rsa rsa:2048
issue ec ec -pkeyopt ec_paramgen_curve:prime256v1
bundle() { openssl pkcs12 -export -inkey "$work/$1.key" -in "$work/$1.crt" -certfile trust.pem -name broker -passout pass:changeit "${@:2}"; }
bundle ec -out openssl-ec.p12
bundle rsa -legacy -out java8.p12 # RC2 with 40 bits and triple DES, as Java before 8u301
import() { keytool -importkeystore -noprompt -srckeystore "$1" -srcstorepass changeit -destkeystore "$2" -deststorepass changeit "${@:3}" 2>/dev/null; }
bundle rsa -out "$work/rsa.p12"
import "$work/rsa.p12" java17.p12 -deststoretype PKCS12
import "$work/rsa.p12" java.jks -deststoretype JKS
trust() { keytool -importcert -noprompt -alias authority -file trust.pem -keystore "$1" -storepass changeit -storetype "$2" 2>/dev/null; }
trust trust.p12 PKCS12
trust trust.jks JKS
{ openssl pkcs8 -topk8 -in "$work/rsa.key" -passout pass:changeit; cat "$work/rsa.crt" trust.pem; } > encrypted.pem
{ openssl rsa -traditional -aes128 -in "$work/rsa.key" -passout pass:changeit 2>/dev/null; cat "$work/rsa.crt" trust.pem; } > traditional.pem
# As openssl before 1.1 encrypted keys, and before 3 stores.
for scheme in PBE-MD5-DES PBE-SHA1-DES PBE-MD5-RC2-64 PBE-SHA1-RC2-64 PBE-SHA1-RC2-40 PBE-SHA1-3DES; do
  openssl pkcs8 -topk8 -v1 $scheme -provider legacy -provider default -in "$work/ec.key" -passout pass:changeit
done > old-keys.pem
cat "$work/ec.crt" >> old-keys.pem
bundle ec -out old-des.p12 -legacy -keypbe PBE-MD5-DES -certpbe PBE-MD5-DES
openssl rsa -traditional -des -provider legacy -provider default -in "$work/rsa.key" -passout pass:changeit -out unread.pem 2>/dev/null
rm -f trust.srl
