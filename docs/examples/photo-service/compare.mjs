/**
 * `node compare.mjs [--seconds 30] [--backlog 100] [--rate 5] [--json]`: measures the photo service with each backend
 * in turn. The greedy tenant always has `backlog` photos in progress. Each of the others sends `rate` photos a second,
 * without waiting for them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { samplePhoto, thumbnail } from './photo.mjs';

const QUIET = ['ada', 'bob'];
const RUNS = [
  { name: 'Piscina, no greedy tenant', backend: 'piscina', isGreedy: false },
  { name: 'Piscina', backend: 'piscina', isGreedy: true },
  { name: 'BullMQ', backend: 'bullmq', isGreedy: true },
  { name: 'FairGate', backend: 'gate', isGreedy: true },
  { name: 'cluster of two agents', backend: 'cluster', isGreedy: true },
];

const text = /** @type {const} */ ({ type: 'string' });
const { values } = parseArgs({ options: { seconds: text, backlog: text, rate: text, json: { type: 'boolean' } } });

/** @param {'seconds' | 'backlog' | 'rate'} name @param {number} standard @param {number} most */
function numberOf(name, standard, most) {
  const value = Number(values[name] ?? standard);
  if (value > 0 && value <= most) return value;
  console.error(`--${name} ${values[name]}: give a number above 0, up to ${most}`);
  return process.exit(64);
}

const seconds = numberOf('seconds', 30, 600);
const backlog = numberOf('backlog', 100, 1000);
const rate = numberOf('rate', 5, 50);
const photo = samplePhoto();
const expected = thumbnail(photo);

/** Uploads the photo and checks its thumbnail. @param {string} url @param {Agent} agent */
async function upload(url, agent) {
  const [response] = await once(request(url, { method: 'POST', agent }).end(photo), 'response');
  const body = await buffer(response);
  if (!body.equals(expected)) throw new Error(`${url}: status ${response.statusCode}: ${body.subarray(0, 500)}`);
}

/** By nearest rank. @param {number[]} numbers @param {number} part */
const percentile = (numbers, part) => numbers.toSorted((a, b) => a - b)[Math.ceil(part * numbers.length) - 1] ?? NaN;

/** @param {(tenant: string) => Promise<void>} send @param {number} inProgress of the greedy tenant */
async function measure(send, inProgress) {
  // Threads and executors start, and their code is compiled.
  const first = Math.ceil(Math.min(seconds, 20) / 2) * 2;
  for (const tenant of [...QUIET, 'greedy']) await Promise.all(Array.from({ length: first }, () => send(tenant)));
  let [done, isOver] = [0, false];
  const greedy = Array.from({ length: inProgress }, async () => {
    for (; !isOver; done++) await send('greedy');
  });
  const startMs = performance.now();
  const count = Math.ceil(seconds * rate * QUIET.length);
  const quiet = Array.from({ length: count }, async (_, i) => {
    await delay(((i + 1) * 1000) / rate / QUIET.length);
    const [sentMs, before] = [performance.now(), done];
    await send(QUIET[i % QUIET.length] ?? '');
    return { ms: performance.now() - sentMs, behind: done++ - before };
  });
  const results = await Promise.all(quiet);
  const perSecond = (done * 1000) / (performance.now() - startMs);
  isOver = true;
  await Promise.all(greedy);
  const times = results.map(({ ms }) => ms);
  const behind = percentile(
    results.map((result) => result.behind),
    0.5,
  );
  return { requests: count, p50Ms: percentile(times, 0.5), p99Ms: percentile(times, 0.99), behind, perSecond };
}

/** @param {(typeof RUNS)[number]} run */
async function measureServer({ backend, isGreedy }) {
  const program = fileURLToPath(new URL('server.mjs', import.meta.url));
  const server = spawn(process.execPath, [program, backend], { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(server, 'exit');
  process.on('exit', () => server.kill());
  const agent = new Agent({ keepAlive: true });
  try {
    const { value: url } = await createInterface(server.stdout)[Symbol.asyncIterator]().next();
    if (url === undefined) throw new Error(`the server did not start with ${backend}`);
    return await measure((tenant) => upload(`${url}/${tenant}/thumbnails`, agent), isGreedy ? backlog : 0);
  } finally {
    agent.destroy();
    server.kill();
    await exited;
  }
}

/** @param {string} name @param {(string | number)[]} cells */
function printRow(name, ...cells) {
  const texts = cells.map((cell) => (typeof cell === 'number' ? cell.toFixed(0) : cell).padStart(13));
  console.log(name.padEnd(26) + texts.join(''));
}

process.on('SIGTERM', () => process.exit(143));
if (values.json !== true) printRow('quiet tenants', 'p50 (ms)', 'p99 (ms)', 'waited for', 'all photos/s');
for (const run of RUNS) {
  const result = await measureServer(run);
  if (values.json === true) console.log(JSON.stringify({ name: run.name, ...result }));
  else printRow(run.name, result.p50Ms, result.p99Ms, result.behind, result.perSecond);
}
