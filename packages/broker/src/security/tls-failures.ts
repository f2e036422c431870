/**
 * Translates OpenSSL's handshake error codes into messages that operators can act on.
 */
const texts: ReadonlyMap<string, string> = new Map([
  ['ERR_SSL_HTTP_REQUEST', 'the client speaks HTTP'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'the client speaks without TLS (security.protocol)'],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', 'the client has no version of TLS that this listener takes (ssl.enabled.protocols)'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'the client has no cipher suite in common with this listener (ssl.cipher.suites)'],
  [
    'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA',
    'the client does not trust the certificate of this broker (its trust store lacks the authority)',
  ],
  [
    'ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN',
    'the client does not accept the certificate of this broker (authority or host name)',
  ],
  ['ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE', 'the client does not accept the certificate of this broker (authority or host name)'],
  ['ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED', 'the client says that the certificate of this broker has expired'],
  ['ECONNRESET', 'the client left during the handshake; it may not trust this broker'],
  ['CERT_HAS_EXPIRED', 'it has expired, or an authority above it has'],
  ['CERT_NOT_YET_VALID', 'it is not valid yet, or an authority above it is not'],
  ['SELF_SIGNED_CERT_IN_CHAIN', 'its authority is not in the trust store (ssl.truststore)'],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', 'it is self-signed and not in the trust store (ssl.truststore)'],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'its authority is not in the trust store (ssl.truststore)'],
  ['UNABLE_TO_GET_ISSUER_CERT', 'its authority is not in the trust store (ssl.truststore)'],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'its authority is not in the trust store (ssl.truststore)'],
  ['INVALID_PURPOSE', 'it is not made for clients (extendedKeyUsage lacks clientAuth), or no authority has signed it'],
  ['PATH_LENGTH_EXCEEDED', 'an authority above it may not have others below itself (basicConstraints: pathlen)'],
  // Node reports all other verification errors with this code.
  ['UNSPECIFIED', 'an authority above it may not sign it (basicConstraints, keyUsage or nameConstraints)'],
]);

export function tlsFailureText(error: Error | string): string {
  const code = typeof error === 'string' ? error : 'code' in error ? String(error.code) : '';
  const known = texts.get(code);
  if (known !== undefined) return known;
  return typeof error === 'string'
    ? error
    : error.message
        .split('\n', 1)
        .join('')
        .replace(/^[0-9A-F]+:error:[0-9A-F]+:/, '');
}
