/** A simulated cluster whose machines are copied, booted and switched off. All cores are the real ones. */
import assert from 'node:assert/strict';
import { conflictsIn } from '../../../src/master/core/agents/claimants.js';
import { ControlledCluster } from './controlled-cluster.js';

export const SETTLE_MS = 15_000;

export class Machines extends ControlledCluster {
  readonly id = this.agent('a1').info.id!;

  constructor() {
    super(1, [], { registryMaxAgentAgeMs: 5000, registryGcIntervalMs: 1000 });
  }

  withDatabase(): this {
    this.create({ role: 'db', volume: { path: 'data', size: '10MB' } });
    this.advance(SETTLE_MS);
    return this;
  }

  agent(name: string) {
    return this.cluster.agents.get(name)!.process.state;
  }

  records(name: string) {
    return this.cluster.agents.get(name)!.disk['records'];
  }

  /** A larger machine gets a copy of the disk, and stays off. */
  copy(from: string, to: string): void {
    this.cluster.addAgent(to, 'cpus:16;mem:8192;disk:1000');
    this.cluster.crashAgent(to);
    for (const [key, record] of this.records(from)) this.records(to).set(key, record);
  }

  boot(name: string, ms = SETTLE_MS): void {
    this.cluster.restartAgent(name, 'reboot');
    this.advance(ms);
  }

  powerOff(name: string): void {
    this.cluster.crashAgent(name);
    for (const one of [...this.cluster.executors.values()]) if (one.host === name) this.cluster.killExecutor(one, 9);
  }

  resolve(keep: string, force = false): void {
    this.cluster.operate({ type: 'RESOLVE_AGENT', agentId: this.id, keep, force });
    this.advance(SETTLE_MS);
  }

  /** Where the database runs, and which machines wait for an operator. */
  expect(hosts: string[], conflicts: string[] = []): void {
    const waiting = conflictsIn(this.cluster.master.state.claimants).map(({ hostname }) => hostname);
    assert.deepEqual([[...this.cluster.executors.values()].map(({ host }) => host), waiting], [hosts, conflicts]);

    const volumes = this.launchedInfos.map(
      ({ resources }) => resources!.find(({ disk }) => disk)!.disk!.persistence!.id,
    );
    assert.equal(new Set(volumes).size, 1, 'it has never got another volume');
  }
}
