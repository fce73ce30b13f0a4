/** A master in one thread, and one whose core leaves decoding, validation and encoding to front threads. */
import { createHash } from 'node:crypto';
import { createEngineFactory } from '../../src/allocator/native/create-engine.js';
import type { BenchMaster, LinkFrame } from '../failover/master.js';
import { type Benchmark, problem, us } from '../harness/problem.js';
import { playWithFronts } from './core.js';
import { digestsOf, newMaster, record, type Recording } from './recording.js';
import { type Elapsed, stopwatch } from './stopwatch.js';

interface LevelsSize extends Record<string, number> {
  readonly agents: number;
  readonly frameworks: number;
  readonly slots: number;
  readonly tasks: number;
  readonly fronts: number;
}

function playAlone(master: BenchMaster, { turns, firstTimed }: Recording): Elapsed & { digests: string[] } {
  const sent: LinkFrame[] = [];
  master.onFrame = (link, frame) => sent.push({ link, frame });
  let watch = stopwatch();
  for (const [turn, { nowMs, frames }] of turns.entries()) {
    if (turn === firstTimed) watch = stopwatch();
    master.nowMs = nowMs;
    master.endTurn(frames);
  }
  return { ...watch(), digests: digestsOf(sent) };
}

function digestOf(digests: readonly string[]): string {
  return createHash('sha1').update([...digests].sort().join()).digest('hex');
}

function runWith(name: 'native' | 'typescript'): Benchmark<LevelsSize> {
  return async (run, size) => {
    const engine = createEngineFactory(name);
    const recording = record(engine, size);
    const played = async <T>(play: (master: BenchMaster) => T | Promise<T>): Promise<T> => {
      const master = newMaster(engine);
      for (let link = 0; link < recording.links; link++) master.open(link);
      void globalThis.gc?.();
      const result = await play(master);
      master.state.allocator.close();
      return result;
    };
    const one = await played((master) => playAlone(master, recording));
    const two = await played((master) => playWithFronts(master, recording, size.fronts));
    if (digestOf(one.digests) !== digestOf(two.digests)) throw new Error('the two masters sent different messages');
    run.report('messages', digestOf(one.digests));
    run.report('bytes handed over for a task, in and out', Math.round(two.handedBytes / recording.tasks));
    const samples = {
      'one level': one.wallMs,
      'one level, CPU': one.cpuMs,
      'two levels': two.wallMs,
      'two levels, CPU': two.cpuMs,
      core: two.coreMs,
      handover: two.handoverMs,
      fronts: two.frontsMs,
    };
    for (const [metric, ms] of Object.entries(samples)) run.addSample(metric, Math.max(0, ms) / recording.tasks);
  };
}

const TINY = { agents: 5, frameworks: 2, slots: 16, tasks: 200, fronts: 2 };
const CLUSTER = { agents: 1000, frameworks: 20, fronts: 1 };

export default problem<LevelsSize>({
  name: 'two-levels',
  title: 'Two levels: a master in one thread, and one with front threads for its messages',
  shape:
    'The frames of task-life are recorded and played to both; they must send the same messages. Fronts decode, ' +
    'validate and encode, and exchange compact batches with the core in shared memory. No sockets.',
  parameters: {
    agents: 'agents of the cluster',
    frameworks: 'frameworks',
    slots: 'task slots of an agent',
    tasks: 'timed tasks; half as many run before',
    fronts: 'front threads, each with a share of the connections',
  },
  metrics: {
    'one level': us('wall time per task, in one thread'),
    'one level, CPU': us('its CPU time, with the threads of V8'),
    'two levels': us('wall time per task, with fronts'),
    'two levels, CPU': us('its CPU time, in all threads'),
    core: us('time of the core per task, without waiting'),
    handover: us('of that, reading and writing batches'),
    fronts: us('time of all fronts per task, without waiting'),
  },
  scales: {
    tiny: [{ name: 'by sixteen', size: TINY, contenders: ['typescript'] }],
    quick: [{ name: 'by sixteen', size: { ...CLUSTER, slots: 16, tasks: 32_000 }, contenders: ['typescript'] }],
    default: [
      { name: 'one by one', size: { ...CLUSTER, slots: 1, tasks: 30_000 } },
      { name: 'by sixteen', size: { ...CLUSTER, slots: 16, tasks: 160_000 } },
    ],
  },
  contenders: { native: runWith('native'), typescript: runWith('typescript') },
});
