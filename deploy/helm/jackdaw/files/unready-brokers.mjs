// Prints the ids of the running brokers whose readiness probe fails. A broker that does not respond is reported, but not printed.
//
//   node unready-brokers.mjs ID=HOST:PORT...
import http from 'node:http';
import https from 'node:https';

const timeoutMs = 3_000;

await Promise.all(
  process.argv.slice(2).map(async (broker) => {
    const [id, address] = broker.split('=');
    // The installed release may or may not have TLS. The request has no credentials.
    const status = (await statusOf(https, `https://${address}`)) ?? (await statusOf(http, `http://${address}`));
    if (status === undefined) console.error(`${address} does not respond, so the readiness of broker ${id} is not checked.`);
    else if (status !== 200) console.log(id);
  }),
);

/**
 * @param {typeof http | typeof https} protocol
 * @param {string} origin
 * @returns {Promise<number | undefined>}
 */
function statusOf(protocol, origin) {
  const options = { agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(timeoutMs) };
  return new Promise((resolve) => {
    protocol
      .get(`${origin}/health/ready`, options, (response) => resolve(response.resume().statusCode))
      .on('error', () => resolve(undefined));
  });
}
