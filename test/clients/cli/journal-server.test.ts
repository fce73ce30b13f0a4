/** `mete replay --serve`: the reads of a master at any event of its journal. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { startJournalServer } from '../../../src/clients/cli/replay/serve-journal.js';
import type { Daemon } from '../../../src/daemon/lifecycle.js';
import { chooseEngine } from '../../../src/allocator/native/create-engine.js';

const path = fileURLToPath(new URL('../../journals/two-jobs.journal', import.meta.url));

interface Position {
  readonly event: number;
  readonly events: number;
  readonly time: number;
  readonly start_time: number;
  readonly lines: readonly string[];
}

describe('the server of a journal', () => {
  let server: Daemon;
  before(async () => {
    const engine = chooseEngine('typescript').factory;
    server = await startJournalServer({ path, engine, host: '127.0.0.1', port: 0 });
  });
  after(() => server.close());

  const get = async <T>(what: string): Promise<T> =>
    (await (await fetch(`http://${server.address}/${what}`)).json()) as T;
  const post = (what: string, body: unknown, headers: Record<string, string> = {}): Promise<Response> =>
    fetch(`http://${server.address}/${what}`, { method: 'POST', headers, body: JSON.stringify(body) });
  // The response to a long move comes before its end.
  const move = async (target: object): Promise<Position> => {
    let position = await (await post('journal', target)).json();
    while (position.is_moving) position = await get<Position>('journal');
    return position;
  };
  const running = async (): Promise<number> => (await get<{ total: number }>('tasks/active')).total;

  test('moves forward and back: state, offers and explanations are those of the event', async () => {
    assert.deepEqual((await get<Position>('journal')).events, 118);
    const launched = await move({ event: 105 });
    assert.equal(launched.event, 105);
    assert.ok(launched.lines.some((line) => line.startsWith('  + task mete-execute-sleeper/sleeper')));
    const { tasks } = await get<{ tasks: { name: string }[] }>('tasks/active');
    assert.ok(tasks.some(({ name }) => name === 'sleeper'));
    const offers = (await get<{ offers: unknown[] }>('offers')).offers.length;
    await move({ event: 106 });
    assert.equal((await get<{ offers: unknown[] }>('offers')).offers.length, offers - 1);
    const { summary } = await get<{ summary: string }>('why?framework=mete%20execute%20sleeper');
    assert.match(summary, /^Framework mete execute sleeper /);
    assert.equal((await move({ event: 1 })).event, 1);
    assert.equal(await running(), 0);
    const overview = await get<{ now: number; journal: object }>('overview');
    assert.deepEqual(overview.journal, { event: 1, events: 118 });
  });

  test('a later move replaces one that is not complete', async () => {
    const moves = await Promise.all([90, 10, 50, 20].map((event) => move({ event })));
    assert.equal(moves.at(-1)!.event, 20);
    assert.equal((await get<Position>('journal')).event, 20);
  });

  test('finds times, the next change and the next offers; stays within the journal', async () => {
    const { start_time: start } = await move({ event: -5 });
    const later = await move({ time: start + 15.2 });
    assert.ok(later.time >= start + 15.2 && later.event < 118);
    assert.match((await move({ next: 'offers' })).lines.join('\n'), /OFFERS/);
    assert.doesNotMatch((await move({ next: 'change' })).lines[0]!, /timer allocate$/);
    assert.equal((await move({ event: 1e9 })).event, 118);
    assert.deepEqual((await move({ next: 'offers' })).lines, ['no further offers until the end of the journal']);
  });

  test('rejects invalid targets, other pages and changes of the cluster', async () => {
    const invalid = await post('journal', { event: 'two' });
    assert.deepEqual([invalid.status, /send \{"event": 12\}/.test(await invalid.text())], [400, true]);
    assert.equal((await post('journal', { event: 1 }, { origin: 'http://elsewhere.example' })).status, 403);
    assert.equal((await post('teardown', {})).status, 404);
    assert.equal((await fetch(`http://${server.address}/redirect`)).status, 404);
  });
});
