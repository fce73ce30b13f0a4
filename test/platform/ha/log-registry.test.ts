/** The log registry with an in-memory store: races between writes and snapshots. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import { type Cell, type CellStore, LogRegistry } from '../../../src/platform/ha/log-registry.js';

/** An in-memory store whose writes wait for `gate`. */
class MemoryCells implements CellStore {
  readonly location = 'memory';
  readonly cells = new Map<string, Uint8Array>();
  gate: (name: string) => Promise<void> = () => Promise.resolve();
  private head: { data: Uint8Array; token: number } | null = null;

  readHead(): Promise<{ readonly data: Uint8Array; readonly token: number } | null> {
    return Promise.resolve(this.head);
  }

  exchange(token: number | null, data: Uint8Array, cells: readonly Cell[]): Promise<number> {
    assert.equal(this.head?.token ?? null, token);
    this.head = { data, token: (token ?? 0) + 1 };
    for (const [name, cell] of cells) this.cells.set(name, cell);
    return Promise.resolve(this.head.token);
  }

  read(name: string): Promise<Uint8Array | null> {
    return Promise.resolve(this.cells.get(name) ?? null);
  }

  async write(name: string, data: Uint8Array): Promise<void> {
    await this.gate(name);
    this.cells.set(name, data);
  }

  list(): Promise<readonly string[]> {
    return Promise.resolve([...this.cells.keys()]);
  }

  remove(names: readonly string[]): Promise<void> {
    for (const name of names) this.cells.delete(name);
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

test('[B18] a write too large for one transaction, during a snapshot, leaves a complete registry', async () => {
  const cells = new MemoryCells();
  const registry = new LogRegistry(cells, { compactAtBytes: 1, compactAtWrites: 1 });
  let open!: () => void;
  const opened = new Promise<void>((resolve) => (open = resolve));
  cells.gate = (name) => (name.startsWith('snap-1-') ? opened : Promise.resolve());
  assert.equal(await registry.commit(0, [['small', Uint8Array.of(1)]]), 1);
  const long = new Uint8Array(1 << 20).fill(7);
  assert.equal(await registry.commit(1, [['long', long]]), 2);
  open();
  await registry.close();
  const image = await new LogRegistry(cells).load().catch((error: unknown) => {
    assert.fail(error instanceof MeteError ? error.message : String(error));
  });
  assert.equal(image?.version, 2);
  assert.deepEqual(
    new Map(image?.entries),
    new Map([
      ['small', Uint8Array.of(1)],
      ['long', long],
    ]),
  );
});

test('[E24] a write whose response was lost succeeds, even if a server first returns an older head', async () => {
  const cells = new MemoryCells();
  const registry = new LogRegistry(cells);
  assert.equal(await registry.commit(0, [['a', Uint8Array.of(1)]]), 1);
  const older = await cells.readHead();
  const fail = (code: 'UNREACHABLE' | 'REGISTRY_CONFLICT'): MeteError =>
    new MeteError(code, { field: 'registry', value: 'memory', reason: 'connection lost', hint: 'retry' });
  const exchange = cells.exchange.bind(cells);
  const readHead = cells.readHead.bind(cells);
  let attempts = 0;
  cells.exchange = async (...args) => {
    attempts++;
    if (attempts > 1) throw fail('REGISTRY_CONFLICT');
    await exchange(...args);
    throw fail('UNREACHABLE');
  };
  let reads = 0;
  cells.readHead = () => (++reads < 3 ? Promise.resolve(older) : readHead());
  assert.equal(await registry.commit(1, [['b', Uint8Array.of(2)]]), 2);
  assert.deepEqual([attempts, reads], [2, 3]);
  await registry.close();
});

test('a large write costs its own size, and is whole or absent wherever its writer crashes', async () => {
  const value = (fill: number, mib: number): Uint8Array => new Uint8Array(mib << 20).fill(fill);
  for (let crashAt = 1; crashAt <= 4; crashAt++) {
    const cells = new MemoryCells();
    const registry = new LogRegistry(cells);
    await registry.commit(0, [['base', value(1, 8)]]);
    const exchange = cells.exchange.bind(cells);
    let [transactions, bytes] = [0, 0];
    cells.gate = () => assert.fail('a snapshot is written');
    cells.exchange = (token, head, made) => {
      if (++transactions === crashAt) throw new Error('crash');
      for (const [, data] of made) bytes += data.length;
      return exchange(token, head, made);
    };
    const isWritten = await registry
      .commit(1, [
        ['a', value(2, 1)],
        ['b', value(2, 1)],
      ])
      .then(
        () => true,
        () => false,
      );
    assert.equal(isWritten, crashAt === 4);
    assert.ok(bytes < 2.1 * 2 ** 20);
    await registry.close();

    cells.gate = () => Promise.resolve();
    // ZooKeeper refuses to create a cell that exists.
    cells.exchange = (token, head, made) => {
      assert.ok(made.every(([name]) => !cells.cells.has(name)));
      return exchange(token, head, made);
    };
    const next = new LogRegistry(cells);
    await next.commit((await next.load())!.version, [['c', value(3, 2)]]);
    await next.close();
    const { entries } = (await new LogRegistry(cells).load())!;
    const expected = isWritten ? 'base1 a2 b2 c3' : 'base1 c3';
    assert.equal(entries.map(([key, data]) => `${key}${data.at(-1)}`).join(' '), expected);
  }
});

test('small writes cost their own size beside a large registry, and survive a change of the writer', async () => {
  const cells = new MemoryCells();
  const expected = new Map([['base', new Uint8Array(5 << 20)]]);
  let version = 0;
  let snapshotCells = 0;
  cells.gate = () => Promise.resolve(void snapshotCells++);

  for (const writer of [1, 2]) {
    const registry = new LogRegistry(cells, { compactAtWrites: 10 });
    if (writer === 1) version = await registry.commit(0, [...expected]);
    for (let i = 0; i < 300; i++) {
      const [key, value] = [`key${i % 17}`, i % 5 === 0 ? null : Uint8Array.of(writer, i)];
      if (value === null) expected.delete(key);
      else expected.set(key, value);
      version = await registry.commit(version, [[key, value]]);
      await new Promise(setImmediate);
    }
    await registry.close();
    assert.deepEqual(new Map((await new LogRegistry(cells).load())!.entries), expected);
  }

  // Each writer writes one snapshot of 13 parts, and appends a part after ten writes.
  assert.ok(snapshotCells <= 2 * (13 + 30), String(snapshotCells));
  assert.ok([...cells.cells.keys()].filter((name) => name.startsWith('log-')).length <= 10);
});
