/**
 * The network of a play. Each machine has a namespace with one interface on a bridge. Users and etcd are on the bridge
 * itself, so they reach machines that are cut from each other.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const SUBNET = '10.89.0';
export const BRIDGE_HOST = `${SUBNET}.1`;
/** No interface has this hardware address, so packets for it vanish without an error. */
const NOWHERE = '02:00:00:00:00:00';

const numberOf = (host: string): number => Number(host.split('.').at(-1));

function ip(commands: readonly string[], prefix: readonly string[] = []): void {
  const [program, ...args] = [...prefix, 'ip', '-batch', '-'];
  execFileSync(program, args, { input: `${commands.join('\n')}\n` });
}

export class Network {
  private readonly namespaces = new Map<string, string>();
  private readonly cuts = new Set<{ readonly from: string; readonly to: string }>();
  private hostCount = 0;
  private namespaceCount = 0;

  constructor(private readonly directory: string) {
    ip([
      'link set lo up',
      'link add switch address 02:00:00:00:00:01 type bridge',
      `address add ${BRIDGE_HOST}/24 dev switch`,
      'link set switch up',
    ]);
  }

  newHost(): string {
    return `${SUBNET}.${10 + this.hostCount++}`;
  }

  /** The command that runs another one on a host. */
  enter(host: string): string[] {
    return ['nsenter', `--net=${this.namespaces.get(host)}`];
  }

  isPlugged(host: string): boolean {
    return this.namespaces.has(host);
  }

  /** The host gets a new network stack, which knows none of its former connections. */
  plug(host: string): void {
    const file = join(this.directory, `network-${this.namespaceCount++}`);
    writeFileSync(file, '');
    execFileSync('unshare', [`--net=${file}`, 'true']);
    this.namespaces.set(host, file);

    const port = `port${numberOf(host)}`;
    const hardware = `02:00:00:00:00:${numberOf(host).toString(16)}`;
    ip([`link add ${port} type veth peer eth0 address ${hardware} netns ${file}`, `link set ${port} master switch up`]);
    ip(['link set lo up', `address add ${host}/24 dev eth0`, 'link set eth0 up'], this.enter(host));
    for (const { from, to } of this.cuts) if (from === host) this.route(from, to);
  }

  /** Peers get no notice, so their connections stay open. */
  unplug(host: string): void {
    if (this.namespaces.delete(host)) ip([`link delete port${numberOf(host)}`]);
  }

  /** Drops the packets in one direction. Returns a function that ends that. */
  drop(senders: readonly string[], receivers: readonly string[]): () => void {
    const cuts = senders.flatMap((from) => receivers.map((to) => ({ from, to })));
    for (const cut of cuts) {
      this.cuts.add(cut);
      this.route(cut.from, cut.to);
    }

    return () => {
      for (const cut of cuts) {
        this.cuts.delete(cut);
        this.route(cut.from, cut.to);
      }
    };
  }

  private route(from: string, to: string): void {
    if (!this.isPlugged(from)) return;

    const isCut = [...this.cuts].some((cut) => cut.from === from && cut.to === to);
    const cut = `neighbour replace ${to} lladdr ${NOWHERE} dev eth0 nud permanent`;
    ip([isCut ? cut : `neighbour delete ${to} dev eth0`], this.enter(from));
  }
}
