/**
 * A program that runs the proxies in front of one broker. link-agents.ts starts it in the broker's network namespace, and sends
 * it IPC messages that say which connections to disturb and how.
 *
 *   link-agent.js ADDRESS PORT:PROXYPORT…
 */
import { TcpProxy, type LinkFault } from './tcp-proxy.ts';

/** A command from the parent: sets the fault for connections from `source`, or clears all faults if `source` is omitted. */
export interface LinkCommand {
  readonly source?: string;
  readonly fault?: LinkFault;
}

const [host = '', ...pairs] = process.argv.slice(2);
const proxies = await Promise.all(
  pairs.map((pair) => {
    const [port = 0, proxyPort = 0] = pair.split(':').map(Number);
    return TcpProxy.listen({ host: '0.0.0.0', port: proxyPort }, { target: { host, port } });
  }),
);
process.on('message', ({ source, fault }: LinkCommand) => {
  for (const proxy of proxies) {
    if (source === undefined) proxy.heal();
    else proxy.setFault(source, fault);
  }
});
// Exit when the parent does.
process.on('disconnect', () => process.exit());
process.send?.('ready');
