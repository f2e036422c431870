/**
 * Network namespaces with a proxy in front of each broker. Incoming connections are redirected to the proxy, which still sees
 * their source address. A link can then be both cut by packet filters and disturbed by the proxy.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { LaunchCommand } from '@jackdaw/harness';
import type { LinkCommand } from './link-agent.ts';
import type { Namespaces } from './namespaces.ts';
import type { ClusterNetwork, Party } from './network.ts';
import type { LinkFault } from './tcp-proxy.ts';

const program = fileURLToPath(new URL('link-agent.js', import.meta.url));
/** Added to a broker's port to get its proxy's port, which puts that outside the ephemeral port range. */
const proxyPortOffset = -12_000;

export class LinkAgents implements ClusterNetwork {
  readonly kind = 'links';
  readonly #namespaces: Namespaces;
  readonly #agents = new Map<number, ChildProcess>();
  readonly #onExit = (): void => this.close();

  private constructor(namespaces: Namespaces) {
    this.#namespaces = namespaces;
    process.on('exit', this.#onExit);
  }

  static async open(namespaces: Namespaces, brokers: number, ports: readonly number[]): Promise<LinkAgents> {
    const network = new LinkAgents(namespaces);
    try {
      for (let nodeId = 1; nodeId <= brokers; nodeId++) {
        // Redirecting the other brokers' ports too is harmless, because nothing connects to them in this namespace.
        for (const port of ports) network.#redirect(nodeId, port);
        await network.#startAgent(nodeId, ports);
      }
      return network;
    } catch (error) {
      network.close();
      throw error;
    }
  }

  addressOf(nodeId: number): string {
    return this.#namespaces.addressOf(nodeId);
  }

  enter(nodeId: number, command: LaunchCommand): LaunchCommand {
    return this.#namespaces.enter(nodeId, command);
  }

  drop(from: Party, to: Party, share?: number): void {
    this.#namespaces.drop(from, to, share);
  }

  disturb(from: Party, to: number, fault: LinkFault): void {
    this.#tell(to, { source: this.#namespaces.addressOfParty(from), fault });
  }

  heal(): void {
    this.#namespaces.heal();
    for (const nodeId of this.#agents.keys()) this.#tell(nodeId, {});
  }

  close(): void {
    process.off('exit', this.#onExit);
    for (const agent of this.#agents.values()) agent.kill('SIGKILL');
    this.#agents.clear();
    this.#namespaces.close();
  }

  #redirect(nodeId: number, port: number): void {
    const to = String(port + proxyPortOffset);
    const match = ['-p', 'tcp', '--dport', String(port)];
    this.#namespaces.filter(nodeId, ['-t', 'nat', '-A', 'PREROUTING', ...match, '-j', 'REDIRECT', '--to-ports', to]);
  }

  async #startAgent(nodeId: number, ports: readonly number[]): Promise<void> {
    const pairs = ports.map((port) => `${port}:${port + proxyPortOffset}`);
    const args = [program, this.addressOf(nodeId), ...pairs];
    const command = this.enter(nodeId, { file: process.execPath, args, env: process.env });
    const agent = spawn(command.file, command.args, { env: command.env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    this.#agents.set(nodeId, agent);
    const ended = once(agent, 'exit').then(() => Promise.reject(new Error(`the proxies of broker ${nodeId} ended`)));
    await Promise.race([once(agent, 'message'), ended]);
    ended.catch(() => {});
  }

  #tell(nodeId: number, order: LinkCommand): void {
    this.#agents.get(nodeId)?.send(order);
  }
}
