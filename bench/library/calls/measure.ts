/** A program that measures one pool, in namespaces of its own. */
import { CPUS, PEERS, type Pool, type Sample } from './pools.js';

const FLOOD = 5000;
/** A measurement is repeated while it has taken less, so that fast pools are measured with compiled code. */
const WARM_MS = 1000;
/** The useful time of one step in the search for the shortest efficient call, for each processor. */
const STEP_MS = 300;

/** The last of some runs of `once`, which returns a time that `calls` multiplies to its duration. */
async function warm(calls: number, once: () => Promise<number>): Promise<number> {
  let ms = await once();
  for (let spentMs = calls * ms; spentMs < WARM_MS; spentMs += calls * ms) ms = await once();
  return ms;
}

/**
 * The shortest call that does half as much work in a second as long calls do (METG of Task Bench), between 4 µs and
 * 256 ms. The long calls are measured, because virtual processors may slow each other down.
 */
async function shortestEfficient(pool: Pool, perSecond: number): Promise<number> {
  const speedOf = async (busyMs: number): Promise<number> => {
    const calls = CPUS * Math.ceil(Math.min(STEP_MS / busyMs, perSecond / CPUS / 2));
    return (calls * busyMs) / (await pool.atOnce(calls, busyMs));
  };

  let [low, high] = [2 ** -8, 2 ** 8];
  const peak = Math.max(await speedOf(high), await speedOf(high));
  for (let step = 0; step < 6; step++) {
    const busyMs = Math.sqrt(low * high);
    if ((await speedOf(busyMs)) >= peak / 2) high = busyMs;
    else low = busyMs;
  }
  return high;
}

async function measure(pool: Pool): Promise<Sample> {
  await pool.atOnce(10 * CPUS, 10);
  const callMs = await warm(200, () => pool.inTurn(200, 0));
  const perSecond = (1000 * FLOOD) / (await warm(1, () => pool.atOnce(FLOOD, 0)));
  const largeMs = await pool.inTurn(15, 5_000_000);
  const efficientMs = await shortestEfficient(pool, perSecond);
  return { callMs, perSecond, largeMs, efficientMs, otherMs: (await pool.otherRole?.()) ?? null };
}

const [name = '', directory = '', workDirectory = ''] = process.argv.slice(2);
// Some peers leave files there.
process.env.HOME = workDirectory;
process.env.TMPDIR = workDirectory;
const answer = await PEERS[name]!.start(directory, workDirectory).then(measure).catch(String);
process.send!(answer, () => process.exit(0));
