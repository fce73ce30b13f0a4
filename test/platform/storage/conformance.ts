/** Conformance tests for registry backends: `conform` declares them for one backend. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegistryBackend, RegistryWrite } from '../../../src/base/registry-backend.js';
import type { MasterInfo } from '../../../src/protocol/messages/framework.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { openRegistrar, type Registrar } from '../../../src/platform/storage/registrar.js';

/** An empty store for one registry. */
export interface TestStore {
  /** Opens a backend; a second one while the first is open, if `allowsTwo`. */
  open(): Promise<RegistryBackend>;
  close(): Promise<void>;
}

export interface Conforming {
  readonly name: string;
  readonly createStore: () => Promise<TestStore>;
  /** Two backends can be open at the same time; only the version prevents conflicts. */
  readonly allowsTwo: boolean;
  /** The reason for skipping these tests. */
  readonly skip?: string | false;
  /** Number of agents in the large registry. */
  readonly manyAgents: number;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function contents(backend: RegistryBackend): Promise<{ version: number; entries: Record<string, string> }> {
  const image = await backend.load();
  assert.ok(image !== null);
  const entries = image.entries.map(([key, value]) => [key, new TextDecoder().decode(value)] as const);
  assert.equal(new Set(entries.map(([key]) => key)).size, entries.length);
  return { version: image.version, entries: Object.fromEntries(entries) };
}

async function rejects(work: Promise<unknown>, code: string): Promise<void> {
  await assert.rejects(work, (error: { code?: unknown }) => {
    assert.equal(error.code, code);
    return true;
  });
}

/** Runs a test with its own store; closes all backends, also after a failure. */
async function withStore(
  { createStore }: Conforming,
  body: (open: () => Promise<RegistryBackend>) => Promise<void>,
): Promise<void> {
  const place = await createStore();
  const opened: RegistryBackend[] = [];
  try {
    await body(async () => {
      const backend = await place.open();
      opened.push(backend);
      return backend;
    });
  } finally {
    await Promise.allSettled(opened.map((backend) => backend.close()));
    await place.close();
  }
}

export function conform(subject: Conforming): void {
  const { name, skip = false } = subject;
  const check = (title: string, body: (open: () => Promise<RegistryBackend>) => Promise<void>): void => {
    test(`${name}: ${title}`, { skip }, () => withStore(subject, body));
  };
  check('is empty at first, stores writes, and increments the version', keepsWrites);
  check('keeps its data when reopened', reopens);
  check('[E24] rejects a write for another version without effect', (open) => refusesOld(open));
  check('stores large values, and many at once', keepsLarge);
  if (subject.allowsTwo) {
    check('[E24] of two concurrent writers one succeeds and the other gets a conflict', twoWriters);
    check('[E24] a replaced leader cannot write any more', replacedLeader);
  }
  check(`stores ${subject.manyAgents} agents`, (open) => manyAgents(open, subject.manyAgents));
}

async function keepsWrites(open: () => Promise<RegistryBackend>): Promise<void> {
  const backend = await open();
  assert.equal(await backend.load(), null);
  assert.equal(
    await backend.commit(0, [
      ['a', bytes('1')],
      ['b/ü', bytes('2')],
    ]),
    1,
  );
  assert.deepEqual(await contents(backend), { version: 1, entries: { a: '1', 'b/ü': '2' } });
  assert.equal(
    await backend.commit(1, [
      ['a', null],
      ['c', bytes('')],
      ['b/ü', bytes('3')],
    ]),
    2,
  );
  assert.equal(await backend.commit(2, [['never there', null]]), 3);
  assert.equal(await backend.commit(3, []), 4);
  assert.deepEqual(await contents(backend), { version: 4, entries: { 'b/ü': '3', c: '' } });
}

async function reopens(open: () => Promise<RegistryBackend>): Promise<void> {
  const first = await open();
  for (let i = 0; i < 20; i++)
    await first.commit(i, [
      [`key ${i}`, bytes(String(i))],
      ['last', bytes(String(i))],
    ]);
  const before = await contents(first);
  await first.close();
  const second = await open();
  assert.deepEqual(await contents(second), before);
  assert.equal(before.version, 20);
  assert.equal(Object.keys(before.entries).length, 21);
  assert.equal(await second.commit(20, [['last', null]]), 21);
}

async function refusesOld(open: () => Promise<RegistryBackend>): Promise<void> {
  const backend = await open();
  await rejects(backend.commit(1, [['a', bytes('x')]]), 'REGISTRY_CONFLICT');
  assert.equal(await backend.load(), null);
  await backend.commit(0, [['a', bytes('1')]]);
  await backend.commit(1, [['a', bytes('2')]]);
  for (const version of [0, 1, 3]) {
    await rejects(
      backend.commit(version, [
        ['a', bytes('x')],
        ['b', bytes('x')],
      ]),
      'REGISTRY_CONFLICT',
    );
  }
  assert.deepEqual(await contents(backend), { version: 2, entries: { a: '2' } });
}

async function keepsLarge(open: () => Promise<RegistryBackend>): Promise<void> {
  const backend = await open();
  const large = 'x'.repeat(3_000_000);
  assert.equal(
    await backend.commit(0, [
      ['large', bytes(large)],
      ['small', bytes('1')],
    ]),
    1,
  );
  const writes: RegistryWrite[] = Array.from({ length: 3_000 }, (_, i) => [`key ${i}`, bytes('y'.repeat(1_000))]);
  assert.equal(await backend.commit(1, writes), 2);
  assert.equal(await backend.commit(2, [['small', bytes('2')]]), 3);
  await backend.close();
  const { version, entries } = await contents(await open());
  assert.equal(version, 3);
  assert.equal(Object.keys(entries).length, 3_002);
  assert.equal(entries['large'], large);
  assert.equal(entries['small'], '2');
  assert.equal(entries['key 2999'], 'y'.repeat(1_000));
}

async function twoWriters(open: () => Promise<RegistryBackend>): Promise<void> {
  const [first, second] = [await open(), await open()];
  const begun = [first.commit(0, [['a', bytes('1')]]), second.commit(0, [['a', bytes('2')]])];
  const started = await Promise.allSettled(begun);
  assert.deepEqual(started.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  for (let version = 1; version < 30; version++) {
    await Promise.all([first.load(), second.load()]);
    const both = [first, second].map((backend, i) =>
      backend.commit(version, [
        [`of ${version}`, bytes(`${i}`)],
        [`of ${i}`, bytes(`${version}`)],
      ]),
    );
    const outcomes = await Promise.allSettled(both);
    const won = outcomes.flatMap(({ status }, i) => (status === 'fulfilled' ? [i] : []));
    assert.equal(won.length, 1, JSON.stringify(outcomes));
    const [winner] = won;
    await rejects(both[1 - winner!]!, 'REGISTRY_CONFLICT');
    const { version: now, entries } = await contents(first);
    assert.equal(now, version + 1);
    assert.equal(entries[`of ${version}`], `${winner}`);
    assert.equal(entries[`of ${winner!}`], `${version}`);
    assert.notEqual(entries[`of ${1 - winner!}`], `${version}`);
  }
}

export const masterInfo = (id: string): MasterInfo => {
  return { id, ip: 0, port: 5050, hostname: id, capabilities: [{ type: 'AGENT_DRAINING' }] };
};

/** A registrar; `failures` has the codes of its failures. */
export async function registrarOn(
  backend: RegistryBackend,
  id = 'M',
  storeTimeoutMs = 60_000,
): Promise<{ registrar: Registrar; failures: string[] }> {
  const failures: string[] = [];
  let fail!: (error: Error) => void;
  const failure = new Promise<never>((_resolve, reject) => (fail = reject));
  failure.catch(() => undefined);
  const registrar = await openRegistrar({
    backend,
    leader: masterInfo(id),
    fetchTimeoutMs: 60_000,
    storeTimeoutMs,
    onFailure(error) {
      failures.push(error.code);
      fail(error);
    },
  });
  failureOf.set(registrar, failure);
  return { registrar, failures };
}

/** A failed registrar completes no operations: waiting callers get its failure from here. */
const failureOf = new WeakMap<Registrar, Promise<never>>();

/** Admits an agent; resolves with the result, rejects with the failure of the registrar. */
export function admit(registrar: Registrar, name: string, hostname = 'h'): Promise<boolean> {
  const agentInfo = { id: name as AgentId, hostname };
  const answer = new Promise<boolean>((resolve) => registrar.store([{ type: 'ADMIT_AGENT', agentInfo }], resolve));
  return Promise.race([answer, failureOf.get(registrar)!]);
}

async function replacedLeader(open: () => Promise<RegistryBackend>): Promise<void> {
  const old = await registrarOn(await open(), 'old');
  assert.equal(await admit(old.registrar, 'S0'), true);
  const next = await registrarOn(await open(), 'next');
  assert.deepEqual([...next.registrar.registry.agents.keys()], ['S0']);
  await rejects(admit(old.registrar, 'S1'), 'REGISTRY_CONFLICT');
  assert.deepEqual(old.failures, ['REGISTRY_CONFLICT']);
  assert.equal(await admit(next.registrar, 'S2'), true);
  const third = await registrarOn(await open(), 'third');
  assert.deepEqual([...third.registrar.registry.agents.keys()], ['S0', 'S2']);
}

async function manyAgents(open: () => Promise<RegistryBackend>, count: number): Promise<void> {
  const first = await registrarOn(await open());
  const names = Array.from({ length: count }, (_, i) => `S${i}`);
  const outcomes = await Promise.all(names.map((name) => admit(first.registrar, name, `${name}.example.org`)));
  assert.ok(outcomes.every((ok) => ok));
  await first.registrar.close();
  const second = await registrarOn(await open());
  assert.deepEqual(second.failures, []);
  assert.deepEqual([...second.registrar.registry.agents.keys()], names);
  assert.equal(second.registrar.registry.agents.get(`S${count - 1}` as AgentId)?.hostname, `S${count - 1}.example.org`);
}
