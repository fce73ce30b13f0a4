/** `mete tasks --all`: lists that arrive in pieces are merged and printed in batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MasterClient } from '../../../../src/clients/cli/master-client.js';
import { BATCH, printAllTasks } from '../../../../src/clients/cli/views/all-tasks.js';
import { commandContext } from '../../../builders.js';

interface Listed {
  readonly id: string;
  readonly state: string;
  readonly statuses: readonly { readonly timestamp: number }[];
}

/** Names with everything that could confuse a reader of JSON. */
function task(number: number): Listed & Record<string, unknown> {
  const name = ['}{', '"', '\\', '\\"}', '],[', 'é💡', 'a\tb'][number % 7];
  const about = { name, framework_id: 'F', slave_id: 'S', resources: { cpus: 1 }, executor_id: '' };
  return { id: `t${number}`, ...about, state: 'TASK_RUNNING', statuses: [{ timestamp: number }] };
}

/** A master that sends its lists in pieces of a few bytes. */
function master(lists: Readonly<Record<string, readonly Listed[]>>, size: number): MasterClient {
  return (path, _body, read) => {
    const tasks = lists[/^\/tasks\/(\w+)/.exec(path)![1]!] ?? [];
    const bytes = Buffer.from(JSON.stringify({ total: tasks.length, tasks }));
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < bytes.length; at += size) yield await Promise.resolve(bytes.subarray(at, at + size));
    }
    return Promise.resolve(read!(pieces()));
  };
}

async function printed(request: MasterClient, flags: object): Promise<{ text: string; shown: number; total: number }> {
  let text = '';
  const write = (piece: string | Uint8Array): void => void (text += String(piece));
  const context = commandContext({ out: (line) => write(`${line}\n`), write });
  return { ...(await printAllTasks(request, flags, context)), text };
}

test('tasks of all lists are printed once, newest first, whatever the pieces are', async () => {
  const numbers = Array.from({ length: 60 }, (_, i) => 59 - i);
  const lists = {
    active: numbers.filter((number) => number % 3 === 0).map(task),
    completed: numbers.filter((number) => number % 3 !== 0).map(task),
  };
  for (const size of [1, 7, 64, 100_000]) {
    const { text, shown, total } = await printed(master(lists, size), { all: true, json: true });
    assert.deepEqual(JSON.parse(text), { total: 60, tasks: numbers.map(task) });
    assert.deepEqual([shown, total], [60, 60]);
  }
  const { text, shown } = await printed(master(lists, 50), { limit: 3 });
  const ids = text.split('\n').map((line) => line.split('\t')[0]);
  assert.deepEqual([shown, ids], [3, ['ID', 't59', 't58', 't57', '']]);
  assert.deepEqual(JSON.parse((await printed(master({}, 9), { all: true, json: true })).text), { total: 0, tasks: [] });
});

test('a response that is no list of tasks is not read to its end', async () => {
  let isClosed = false;
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) yield await Promise.resolve(Buffer.from('{"tasks":[{"id":"a"}]}'.repeat(9)));
    } finally {
      isClosed = true;
    }
  }
  const request: MasterClient = (_path, _body, read) => Promise.resolve(read!(endless()));
  await assert.rejects(printed(request, { all: true }), /the response has no list of tasks; check the version/);
  assert.ok(isClosed);
});

test('the columns are named once in many batches', async () => {
  const active = Array.from({ length: 2 * BATCH + 1 }, (_, i) => task(1e6 - i));
  const { text } = await printed(master({ active }, 65_536), { all: true });
  const lines = text.trimEnd().split('\n');
  assert.equal(lines.length, active.length + 1);
  assert.equal(lines.filter((line) => line.startsWith('ID\t')).length, 1);
});
