// Decides what a pod with an empty volume does. Exit code 0 means that it joins the cluster, and 10 that it forms a new one.
//
// It joins as soon as a voter runs a broker. Only the first pod may form a new cluster, and only when every other pod reports
// that its volume is empty too. A pod that is down may have data, so the first pod waits for it.
//
//   node await-voters.mjs POD-ORDINAL HEADLESS-SERVICE 'OTHER-VOTER-HOST...' 'NON-VOTER-HOST...'
import { lookup } from 'node:dns/promises';
import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

const adminPort = 9644;
/** A pod responds on this port only while it waits here. */
const emptyPort = 9645;
const timeoutMs = 2_000;
const intervalMs = 500;
const attemptsPerReport = 20;

const [ordinal, service = '', ...lists] = process.argv.slice(2);
const [voters = [], nonVoters = []] = lists.map((list) => list.split(' ').filter((host) => host !== ''));
const hosts = ordinal === '0' ? [...voters, ...nonVoters] : voters;
http.createServer((_request, response) => response.end()).listen(emptyPort);
process.exit((await decide()) === 'form' ? 10 : 0);

async function decide() {
  for (let attempt = 0; ; attempt++) {
    const states = await Promise.all(hosts.map(stateOf));
    if (states.slice(0, voters.length).includes('running')) return 'join';
    const mayForm = ordinal === '0' && states.every((state) => state === 'empty');
    if (mayForm && !(await isAnyBrokerRunning())) return 'form';
    if (attempt % attemptsPerReport === 0) {
      const pods = hosts.map((host, i) => `${host} is ${states[i]}`).join(', ');
      console.error(`this volume is empty; waiting until a voter is running, or all pods are empty: ${pods}`);
      if (mayForm || states.includes('running'))
        console.error('another broker has data; see "Node failure" in docs/operate/kubernetes.md');
    }
    await sleep(intervalMs);
  }
}

/** Also finds the pods that `kubectl scale` has added, which the chart does not know. */
async function isAnyBrokerRunning() {
  const pods = await lookup(service, { all: true }).catch(() => []);
  return (await Promise.all(pods.map(({ address }) => stateOf(address)))).includes('running');
}

/** @param {string} host */
async function stateOf(host) {
  if (await isOk(http, { host, port: emptyPort })) return 'empty';
  // The other voters may or may not have TLS yet. The broker authenticates them when it joins.
  const live = { host, port: adminPort, path: '/health/live', rejectUnauthorized: false };
  return (await isOk(https, live)) || (await isOk(http, live)) ? 'running' : 'unreachable';
}

/**
 * @param {typeof http | typeof https} protocol
 * @param {https.RequestOptions} options
 * @returns {Promise<boolean>}
 */
function isOk(protocol, options) {
  return new Promise((resolve) => {
    protocol
      .get({ ...options, agent: false, signal: AbortSignal.timeout(timeoutMs) }, (response) => {
        response.resume();
        resolve(response.statusCode === 200);
      })
      .on('error', () => resolve(false));
  });
}
