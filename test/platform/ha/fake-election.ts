/** A leader election controlled by a test. */
import type { Candidacy, Election } from '../../../src/platform/ha/election.js';
import type { MasterInfo } from '../../../src/protocol/messages/framework.js';
import { ipNumber } from '../../../src/protocol/stored/master-znode.js';

export function leaderAt(hostname: string, port: number): MasterInfo {
  const ip = '127.0.0.1';
  return { id: `leader-${port}`, ip: ipNumber(ip), port, hostname, address: { ip, port, hostname } };
}

export class FakeElection implements Election {
  /** Whether the candidacy is valid. */
  isCertain = true;
  /** The candidate, once there is one. */
  candidate: MasterInfo | null = null;
  /** Number of candidacies. */
  candidacies = 0;
  private readonly listeners = new Set<(leader: MasterInfo | null) => void>();
  private lose: (why: string) => void = () => undefined;

  contend(info: MasterInfo): Promise<Candidacy> {
    this.candidate = info;
    this.candidacies++;
    const lost = new Promise<string>((resolve) => (this.lose = resolve));
    return Promise.resolve({ lost, isCertain: () => this.isCertain, withdraw: () => Promise.resolve() });
  }

  watch(listener: (leader: MasterInfo | null) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Notifies all listeners of the leader. */
  announce(leader: MasterInfo | null): void {
    for (const listener of [...this.listeners]) listener(leader);
  }

  /** Elects the candidate; resolves after the listeners have handled it. */
  async elect(): Promise<void> {
    this.announce(this.candidate);
    await new Promise((resolve) => setImmediate(resolve));
  }

  /** Ends the candidacy. */
  async end(why: string): Promise<void> {
    this.lose(why);
    await new Promise((resolve) => setImmediate(resolve));
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
