/** Finds the breaches of the laws in a play, and shrinks a play that has one. */
import type { Digest } from '../../../src/platform/runner/journal-digest.js';
import { median } from './amount.js';
import { STUCK_MS } from './bounds.js';
import type { BreachName, Context, Exemption } from './check.js';
import { Gatherers } from './gatherers.js';
import { Ledger } from './ledger.js';
import { PACING_CHECKS } from './pacing.js';
import { type Flow, MESOS_FLOW, perform } from './perform.js';
import type { Play } from './play.js';
import { PROGRESS_CHECKS } from './progress.js';
import { RACE_CHECKS } from './races.js';
import { delayed } from './random-play.js';
import { sharesAreFair } from './shares.js';

/** It has each check and each reason once for a client. */
export interface Verdict {
  readonly ledger: Ledger;
  readonly breaches: { check: BreachName; text: string }[];
  readonly exemptions: { reason: Exemption; name: string }[];
}

const CHECKS = [...RACE_CHECKS, ...PROGRESS_CHECKS, ...PACING_CHECKS, sharesAreFair];

/** One run under Mesos' flow may be luck, so the reference is the median of so many. */
const REFERENCES = 5;

/** Whether the play is within its least time, or has work that may yet start. */
function isUnderWay({ play, clients, nowMs, changedMs }: Ledger): boolean {
  if (nowMs < play.minMs) return true;
  if (play.isSaturated) return false;

  return clients.some(
    ({ nextJob, member }) => nextJob !== undefined && nowMs < Math.max(changedMs, member.work.at(-1).atMs) + STUCK_MS,
  );
}

/** Variants after the first have another order of agents, and each member's work is up to 5 s later. */
function referenceRun(play: Play, variant: number): Ledger {
  const members = play.members.map((member, i) => delayed(member, (variant * (1237 + 1789 * i)) % 5000));
  const ledger = new Ledger({ ...play, members, seed: play.seed + variant });
  const runWhile = perform(ledger, MESOS_FLOW);
  runWhile(() => isUnderWay(ledger));
  return ledger;
}

function referenceOf(play: Play): Context['underMesos'] {
  const runs: Ledger[] = [];
  return (figure, isEnough) => {
    const values: number[] = [];
    while (values.length < REFERENCES && 2 * values.filter(isEnough).length < REFERENCES) {
      runs[values.length] ??= referenceRun(play, values.length);
      values.push(figure(runs[values.length]));
    }
    return median(values);
  };
}

/** Lets all checks follow a ledger. They write to the verdict. */
export function startChecks(ledger: Ledger) {
  const verdict: Verdict = { ledger, breaches: [], exemptions: [] };
  const seen = new Set<string>();
  const context: Context = {
    ledger,
    gatherers: new Gatherers(ledger),
    underMesos: referenceOf(ledger.play),
    report(check, { member: { name } }, text) {
      if (!seen.has(`${check} ${name}`)) verdict.breaches.push({ check, text: `at ${ledger.nowMs}, ${name} ${text}` });
      seen.add(`${check} ${name}`);
    },
    exempt(reason, { member: { name } }) {
      if (!seen.has(`${reason} ${name}`)) verdict.exemptions.push({ reason, name });
      seen.add(`${reason} ${name}`);
    },
  };

  const checks = CHECKS.map((create) => create(context));
  ledger.watchers.push(context.gatherers, ...checks);
  return { verdict, checks };
}

/** Performs a play until its work has started, or has waited beyond its bound. */
export function judge(play: Play, flow?: Flow, log?: (atMs: number, line: string) => void, digest?: Digest): Verdict {
  const ledger = new Ledger(play, log);
  const { verdict, checks } = startChecks(ledger);
  const runWhile = perform(ledger, flow, digest);
  runWhile(() => isUnderWay(ledger) || checks.some((check) => check.isUndecided?.()));

  for (const check of checks) check.end?.();
  return verdict;
}

function* simpler(play: Play): Generator<Play> {
  const { members, roles, agents } = play;
  if (members.length > 1) for (const i of members.keys()) yield { ...play, members: members.toSpliced(i, 1) };
  for (const name of Object.keys(roles)) {
    yield { ...play, roles: Object.fromEntries(Object.entries(roles).filter(([other]) => other !== name)) };
  }
  if (play.reservedFor !== undefined) yield { ...play, reservedFor: undefined };
  if (play.offerBudget !== undefined) yield { ...play, offerBudget: undefined };
  if (agents > 3) yield { ...play, agents: Math.max(3, agents >> 1) };
  if (play.isSaturated) return;

  for (const [i, member] of members.entries()) {
    const withWork = (work): Play => ({ ...play, members: members.with(i, { ...member, work }) });
    for (const [j, one] of member.work.entries()) {
      yield withWork(member.work.toSpliced(j, 1));
      if (one.count > 1) yield withWork(member.work.with(j, { ...one, count: one.count >> 1 }));
    }
  }
}

/** A play that fails the same check, and that no single step makes simpler. */
export function shrink(play: Play, check: string): Play {
  for (const next of simpler(play)) {
    if (judge(next).breaches.some((breach) => breach.check === check)) return shrink(next, check);
  }
  return play;
}
