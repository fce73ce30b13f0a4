/** Chooses the steps of plays, so that each kind of step directly follows each kind in one of them. */
import { Random } from './random.js';

export const SERVICE_KINDS = ['deploy', 'apply-again', 'rollback', 'scale', 'restart', 'stop', 'delete'] as const;
export const BATCH_KINDS = ['array', 'chain', 'schedule', 'urgent', 'gang', 'requeue', 'cancel'] as const;
export const OPERATOR_KINDS = [
  'backup',
  'restore',
  'restart-master',
  'failover',
  'restart-agent',
  'drain',
  'lose-agent',
  'reload',
  'full-disk',
  'hang',
  'upgrade',
] as const;
const MACHINE_KINDS = ['cut-agent', 'cut-most', 'cut-leader', 'clone', 'change-machine', 'wrong-clock'] as const;
export const KINDS = [...SERVICE_KINDS, ...BATCH_KINDS, ...OPERATOR_KINDS, ...MACHINE_KINDS];

/** They take long, so they have plays of their own, and are not among the pairs. */
export const VOLUME_KINDS = ['keep-volumes', 'foreign-agent', 'two-volumes', 'reuse-name'] as const;

/** Variants in which machines do not return. No step can follow one. */
export const FINAL_KINDS = [
  'lose-agent-for-good',
  'change-machine-for-good',
  'restart-agent-for-good',
  'drain-for-good',
  'restart-master-for-good',
  'failover-for-good',
  'cut-agent-for-good',
  'cut-most-for-good',
  'cut-leader-for-good',
] as const;

/** The registry loses all jobs. No step can follow one of these, either. */
export const IGNORANCE_KINDS = ['empty-registry', 'empty-backup'] as const;

export type Kind = (typeof KINDS | typeof VOLUME_KINDS)[number];
export type FinalKind = (typeof FINAL_KINDS)[number];
export type IgnoranceKind = (typeof IGNORANCE_KINDS)[number];

export function isIgnorance(kind: Step['kind']): kind is IgnoranceKind {
  return IGNORANCE_KINDS.some((one) => one === kind);
}

export function isFinal(kind: Step['kind']): kind is FinalKind | IgnoranceKind {
  return isIgnorance(kind) || FINAL_KINDS.some((one) => one === kind);
}

/** A step draws its choices from its own seed, so they stay the same when other steps are removed. */
export interface Step {
  readonly kind: Kind | FinalKind | IgnoranceKind;
  readonly seed: number;
}

const STEP_SEEDS = 1000;
const REPEATABLE: readonly Kind[] = KINDS.filter((kind) => kind !== 'upgrade');

export function formatSteps(steps: readonly Step[]): string {
  return steps.map(({ kind, seed }) => `${kind}:${seed}`).join(' ');
}

export function parseStep(text: string): Step {
  const [, name, seed = '0'] = /^([a-z-]+)(?::(\d+))?$/.exec(text) ?? [];
  const kinds = [...KINDS, ...VOLUME_KINDS, ...FINAL_KINDS, ...IGNORANCE_KINDS];
  const kind = kinds.find((one) => one === name);
  if (kind === undefined) throw new Error(`"${text}" is not KIND or KIND:SEED; the kinds are ${kinds.join(', ')}`);

  return { kind, seed: Number(seed) };
}

export function parseSteps(texts: readonly string[]): Step[] {
  const steps = texts.map(parseStep);
  const early = steps.slice(0, -1).find(({ kind }) => isFinal(kind));
  if (early !== undefined) throw new Error(`${early.kind} must be the last step`);

  return steps;
}

/** The steps on the former release. They end with `last`, and the upgrade. */
function opening(random: Random, last: Kind): Kind[] {
  const first = random.shuffled<Kind>(['backup', 'deploy']);
  return [...first, 'deploy', last, 'upgrade'];
}

function withSeeds(random: Random, kinds: readonly Kind[]): Step[] {
  return kinds.map((kind) => ({ kind, seed: random.below(STEP_SEEDS) }));
}

/** One play with each kind of step. */
export function shortPlan(seed: number): Step[][] {
  const random = new Random(seed);
  return [withSeeds(random, [...opening(random, 'array'), ...random.shuffled(REPEATABLE)])];
}

/**
 * A cluster is upgraded only once, so each kind follows the upgrade in a play of its own. The N other kinds stand
 * in a circle. Each play starts at another of them, and all advance by the distances 0 to N - 1 in the same order. So
 * each distance is taken once from each kind, which gives every pair.
 */
export function allPairsPlan(seed: number): Step[][] {
  const random = new Random(seed);
  const circle = random.shuffled(REPEATABLE);
  const distances = random.shuffled([...circle.keys()]);

  return random.shuffled(REPEATABLE).map((beforeUpgrade, start) => {
    const kinds = opening(random, beforeUpgrade);
    if (start === 0) kinds.push('upgrade');

    let position = start;
    for (const distance of [0, ...distances]) {
      position = (position + distance) % circle.length;
      kinds.push(circle[position]!);
    }
    return withSeeds(random, kinds);
  });
}

/** Two plays for each loss of the registry: one on a disk with a late agent, and one in etcd without that agent. */
export function ignorancePlan(seed: number): Step[][] {
  const random = new Random(seed);
  return IGNORANCE_KINDS.flatMap((kind) => [
    [{ kind, seed: 2 * random.below(STEP_SEEDS) }],
    [...withSeeds(random, ['failover']), { kind, seed: 2 * random.below(STEP_SEEDS) + 1 }],
  ]);
}

/**
 * Volumes that are made under a wrong clock meet a foreign agent, a reused name, a restore and a lost registry.
 * One-time work meets wrong clocks and restores in a second play.
 */
export function volumePlan(seed: number): Step[][] {
  const kinds: Kind[] = ['backup', 'wrong-clock', 'deploy', 'foreign-agent', 'keep-volumes', 'restore', 'two-volumes'];
  const oneTime: Kind[] = ['reuse-name', 'chain', 'backup', 'wrong-clock', 'requeue', 'cancel', 'array', 'restore'];
  const random = new Random(seed);
  return [withSeeds(random, kinds), withSeeds(random, oneTime)];
}

/** Two plays for each final step: the odd seed loses the machine of PostgreSQL, and the even one spares it. */
export function forGoodPlan(seed: number): Step[][] {
  const random = new Random(seed);
  return FINAL_KINDS.flatMap((kind) => [1, 0].map((parity) => [{ kind, seed: 2 * random.below(STEP_SEEDS) + parity }]));
}

/** The ordered pairs in the first `played` steps. Those that only the former release has seen do not count. */
export function pairsIn(steps: readonly Step[], played = steps.length): string[] {
  const upgrade = steps.findIndex(({ kind }) => kind === 'upgrade');
  const counted = steps.slice(Math.max(0, upgrade - 1), played);
  const pairs = counted.slice(1).map(({ kind }, i) => [counted[i]!.kind, kind]);
  return pairs.filter((pair) => pair.every((kind) => KINDS.some((one) => one === kind))).map((pair) => pair.join(' '));
}
