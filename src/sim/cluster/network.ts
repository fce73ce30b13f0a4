/**
 * The network between processes, with connections that behave like TCP. Data on a connection arrives in order and once,
 * or not at all if the connection ends first; there is no order between connections. A partition between two hosts
 * stops all traffic: both sides time out independently, and data in flight is lost unless the partition heals first.
 * Every message is encoded and decoded, so each run tests the codec, too.
 */
import type { LinkId } from '../../base/core.js';
import { decodeFrame, encodeFrame } from '../../protocol/codec/codec.js';
import type { Message } from '../../protocol/messages/messages.js';
import type { World } from './world.js';

/** A process as seen by the network. */
export interface Endpoint {
  readonly name: string;
  /** The address that its peers see; default: its name. */
  readonly address?: string | undefined;
  readonly host: string;
  linkOpened(end: LinkEnd): void;
  received(end: LinkEnd, messages: readonly Message[]): void;
  linkClosed(end: LinkEnd, reason: string): void;
}

/** One end of a connection. */
export interface LinkEnd {
  readonly link: LinkId;
  readonly owner: Endpoint;
  readonly peer: LinkEnd;
  readonly open: boolean;
}

/** How an intercepted message is handled. */
export type DeliveryAction = 'pass' | 'lose' | 'twice' | 'hold';

export interface NetworkOptions {
  readonly world: World;
  /** Latency of the next frame between two hosts, in milliseconds. */
  readonly delayMs: (from: string, to: string) => number;
  /** Time after which one end of a partitioned connection gives up. */
  readonly timeoutMs: () => number;
  /** How many of `count` frames in flight still arrive when a connection breaks. */
  readonly deliveredOnBreak: (count: number) => number;
  readonly watch?: NetworkWatch;
}

export interface NetworkWatch {
  delivered?(from: Endpoint, to: Endpoint, message: Message): void;
  lost?(from: Endpoint, to: Endpoint, message: Message, why: string): void;
  opened?(from: Endpoint, to: Endpoint): void;
  closed?(owner: Endpoint, other: Endpoint, reason: string): void;
}

interface Packet {
  readonly bytes: Uint8Array | null;
  /** Close reason, if this packet closes the connection. */
  readonly reason: string;
  arrivalMs: number;
}

interface End extends LinkEnd {
  peer: End;
  open: boolean;
  inbox: Packet[];
  stalled: boolean;
  lastArrivalMs: number;
}

export class Network {
  /** Called for each sent message; absent: all pass. */
  intercept: ((from: Endpoint, to: Endpoint, message: Message) => DeliveryAction) | null = null;
  private readonly options: NetworkOptions;
  private readonly listeners = new Map<string, Endpoint>();
  private readonly cuts = new Set<string>();
  private readonly ends = new Set<End>();
  private readonly held: { end: End; message: Message }[] = [];
  private links = 0;

  constructor(options: NetworkOptions) {
    this.options = options;
  }

  listen(address: string, endpoint: Endpoint): void {
    this.listeners.set(address, endpoint);
  }

  /** Opens a connection; `done` gets its near end, or null if it failed. */
  connect(from: Endpoint, address: string, done: (end: LinkEnd | null) => void): void {
    const { world, delayMs } = this.options;
    const tryConnect = (): void => {
      const to = this.listeners.get(address);
      if (to === undefined || this.isCut(from.host, to.host)) {
        world.after(to === undefined ? 1 : this.options.timeoutMs(), () => {
          done(null);
        });
        return;
      }
      const [near, far] = this.makeLink(from, to);
      this.options.watch?.opened?.(from, to);
      to.linkOpened(far);
      near.lastArrivalMs = world.nowMs + delayMs(to.host, from.host);
      world.schedule(near.lastArrivalMs, () => {
        done(near);
      });
    };
    const host = this.listeners.get(address)?.host ?? from.host;
    world.after(delayMs(from.host, host), tryConnect);
  }

  send(link: LinkEnd, messages: readonly Message[]): void {
    const end = link as End;
    const from = end.owner;
    const to = end.peer.owner;
    const sent: Message[] = [];
    for (const message of messages) {
      const action = end.open ? (this.intercept?.(from, to, message) ?? 'pass') : 'lose';
      if (action === 'lose') this.options.watch?.lost?.(from, to, message, end.open ? 'lost' : 'link ended');
      else if (action === 'hold') this.held.push({ end, message });
      else sent.push(...(action === 'twice' ? [message, message] : [message]));
    }
    if (sent.length > 0) this.enqueue(end.peer, { bytes: encodeFrame(sent), reason: '', arrivalMs: 0 });
  }

  /** Sends held messages on their original connections. */
  release(): void {
    for (const { end, message } of this.held.splice(0)) {
      if (end.open) this.enqueue(end.peer, { bytes: encodeFrame([message]), reason: '', arrivalMs: 0 });
      else this.options.watch?.lost?.(end.owner, end.peer.owner, message, 'link ended');
    }
  }

  /** Closes a connection from one side; the peer notices after it has received all earlier data. */
  close(link: LinkEnd, reason: string): void {
    const end = link as End;
    if (!end.open) return;
    this.closeEnd(end);
    this.enqueue(end.peer, { bytes: null, reason, arrivalMs: 0 });
    this.options.world.schedule(this.options.world.nowMs, () => {
      this.notifyClosed(end, reason);
    });
  }

  /** Breaks the connection: some data in flight still arrives, then both sides notice. */
  break(link: LinkEnd): void {
    const near = link as End;
    for (const end of [near, near.peer]) {
      if (!end.open) continue;
      this.loseAfter(end, this.options.deliveredOnBreak(end.inbox.length), 'link broke');
      this.enqueue(end, { bytes: null, reason: 'link broke', arrivalMs: 0 });
    }
  }

  /** The process has crashed: its sent data still arrives, but it gets no more events. */
  remove(endpoint: Endpoint): void {
    for (const [address, listener] of this.listeners) if (listener === endpoint) this.listeners.delete(address);
    for (const end of [...this.ends]) {
      if (end.owner !== endpoint || !end.open) continue;
      this.closeEnd(end);
      this.enqueue(end.peer, { bytes: null, reason: 'peer disconnected', arrivalMs: 0 });
    }
  }

  /** Partitions two hosts. */
  cut(a: string, b: string): void {
    this.cuts.add(pair(a, b));
    const { world, timeoutMs } = this.options;
    for (const end of this.ends) {
      if (end.open && pair(end.owner.host, end.peer.owner.host) === pair(a, b)) {
        world.after(timeoutMs(), () => {
          this.timeOut(end);
        });
      }
    }
  }

  heal(a: string, b: string): void {
    this.cuts.delete(pair(a, b));
    for (const end of this.ends) {
      if (!end.stalled || pair(end.owner.host, end.peer.owner.host) !== pair(a, b)) continue;
      end.stalled = false;
      end.lastArrivalMs = 0;
      for (const packet of end.inbox) this.deliver(end, packet);
    }
  }

  healAll(): void {
    for (const cut of [...this.cuts]) {
      const [a = '', b = ''] = cut.split('\n');
      this.heal(a, b);
    }
  }

  isCut(a: string, b: string): boolean {
    return this.cuts.has(pair(a, b));
  }

  /** Fully open connections, by their older end. */
  openLinks(): LinkEnd[] {
    return [...this.ends].filter((end) => end.open && end.peer.open && end.link < end.peer.link);
  }

  private makeLink(from: Endpoint, to: Endpoint): [End, End] {
    const make = (owner: Endpoint): End => {
      const end = { link: ++this.links, owner, open: true, inbox: [], stalled: false, lastArrivalMs: 0 };
      return end as Omit<End, 'peer'> as End;
    };
    const near = make(from);
    const far = make(to);
    near.peer = far;
    far.peer = near;
    this.ends.add(near).add(far);
    return [near, far];
  }

  private enqueue(to: End, packet: Packet): void {
    if (!to.open) {
      this.notifyLost(to, packet, 'link ended');
      return;
    }
    to.inbox.push(packet);
    if (!to.stalled) this.deliver(to, packet);
  }

  private deliver(to: End, packet: Packet): void {
    const { world, delayMs } = this.options;
    const atMs = world.nowMs + delayMs(to.peer.owner.host, to.owner.host);
    packet.arrivalMs = Math.max(atMs, to.lastArrivalMs);
    to.lastArrivalMs = packet.arrivalMs;
    world.schedule(packet.arrivalMs, () => {
      this.arrive(to);
    });
  }

  private arrive(to: End): void {
    const { world, watch } = this.options;
    if (to.open && this.isCut(to.owner.host, to.peer.owner.host)) to.stalled = true;
    while (to.open && !to.stalled) {
      const packet = to.inbox[0];
      if (packet === undefined || packet.arrivalMs > world.nowMs) return;
      to.inbox.shift();
      if (packet.bytes === null) {
        this.closeEnd(to);
        this.notifyClosed(to, packet.reason);
        return;
      }
      const messages = decodeFrame(packet.bytes);
      for (const message of messages) watch?.delivered?.(to.peer.owner, to.owner, message);
      to.owner.received(to, messages);
    }
  }

  /** One end of a partitioned connection has timed out. */
  private timeOut(end: End): void {
    if (!end.open || !this.isCut(end.owner.host, end.peer.owner.host)) return;
    this.closeEnd(end);
    this.loseAfter(end.peer, 0, 'connection timed out');
    this.enqueue(end.peer, { bytes: null, reason: 'connection reset', arrivalMs: 0 });
    this.notifyClosed(end, 'connection timed out');
  }

  private closeEnd(end: End): void {
    end.open = false;
    this.loseAfter(end, 0, 'link ended');
    if (!end.peer.open) {
      this.ends.delete(end);
      this.ends.delete(end.peer);
    }
  }

  private loseAfter(end: End, kept: number, why: string): void {
    for (const packet of end.inbox.splice(kept)) this.notifyLost(end, packet, why);
  }

  private notifyLost(to: End, packet: Packet, why: string): void {
    const { watch } = this.options;
    if (watch?.lost === undefined || packet.bytes === null) return;
    for (const message of decodeFrame(packet.bytes)) watch.lost(to.peer.owner, to.owner, message, why);
  }

  private notifyClosed(end: End, reason: string): void {
    this.options.watch?.closed?.(end.owner, end.peer.owner, reason);
    end.owner.linkClosed(end, reason);
  }
}

function pair(a: string, b: string): string {
  return a < b ? `${a}\n${b}` : `${b}\n${a}`;
}
