/** Changes of the limits of running Docker containers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ContainerLimits, type Limits } from '../../../src/containers/docker/limits.js';
import { until } from '../../wait.js';
import { startEngine } from './mock-engine.js';

const MIB = 2 ** 20;

const limitsOf = (cpus: number, mem: number): Limits => {
  return { CpuShares: 1024 * cpus, Memory: mem * MIB, MemorySwap: -1 };
};

test('cpus shrink, but only the soft limit of memory', async (t) => {
  const bodies: unknown[] = [];
  const engine = await startEngine(t, ({ path, body }) => {
    bodies.push([path, JSON.parse(body)]);
    return Buffer.from('{"Warnings":null}');
  });
  const limits = new ContainerLimits(engine, 'box', limitsOf(2, 64));
  await limits.change(limitsOf(2, 64));
  assert.deepEqual(bodies, [], 'nothing changes');
  for (const [cpus, mem] of [
    [1, 32],
    [3, 96],
    [2, 64],
  ] as const)
    await limits.change(limitsOf(cpus, mem));
  const path = '/containers/box/update';
  assert.deepEqual(bodies, [
    [path, { CpuShares: 1024, MemoryReservation: 32 * MIB }],
    [path, { CpuShares: 3072, MemoryReservation: 96 * MIB, Memory: 96 * MIB, MemorySwap: -1 }],
    [path, { CpuShares: 2048, MemoryReservation: 64 * MIB }],
  ]);
});

test('changes during a call are merged into the next one, even if the call fails', async (t) => {
  const shares: unknown[] = [];
  let respond = (): void => undefined;
  const called = new Promise<void>((resolve) => (respond = resolve));
  const engine = await startEngine(t, async ({ body }) => {
    shares.push((JSON.parse(body) as Limits).CpuShares);
    if (shares.length !== 1) return Buffer.from('{}');
    await called;
    throw new Error('the engine is busy');
  });
  const limits = new ContainerLimits(engine, 'box', limitsOf(1, 32));
  const changed = limits.change(limitsOf(2, 32));
  await until(() => shares.length > 0);
  for (const cpus of [3, 4, 5]) await limits.change(limitsOf(cpus, 32));
  respond();
  await changed;
  assert.deepEqual(shares, [2048, 5120]);
});
