/** Finds the breaches of the five laws in a play, and shrinks a play that has one. */
import { Ledger } from './ledger.js';
import { OUTCOMES } from './outcomes.js';
import { perform } from './perform.js';
import type { Play } from './play.js';
import { type Report, WATCHERS } from './watchers.js';

export interface Breach {
  readonly check: string;
  readonly text: string;
}

/** Success under Mesos may be luck. It counts if it repeats with so many orders of agents and times of arrival. */
const REFERENCES = 12;

/** The play under Mesos' flow. Variants after the first have another seed, and each member's work is up to 5 s later. */
export function underMesos(play: Play, variant = 0): Play {
  const members = play.members.map((member, i) => {
    const lateMs = (variant * (1237 + 1789 * i)) % 5000;
    return { ...member, work: member.work.map((work) => ({ ...work, atMs: work.atMs + lateMs })) };
  });
  return { ...play, members, firstOffers: 0, seed: play.seed + variant };
}

function performed(play: Play): Ledger {
  const ledger = new Ledger(play);
  perform(play, ledger);
  return ledger;
}

/** Keeps the first breach of each check and client. */
function reportInto(found: Map<string, Breach>, ledger: Ledger): Report {
  return (check, { member }, text) => {
    const key = `${check} ${member.name}`;
    if (!found.has(key)) found.set(key, { check, text: `at ${ledger.nowMs}, ${member.name} ${text}` });
  };
}

function outcomesBeside(ledger: Ledger, variant: number): Map<string, Breach> {
  const found = new Map<string, Breach>();
  let mesos: Ledger | undefined;
  for (const check of OUTCOMES)
    check(ledger, reportInto(found, ledger), () => (mesos ??= performed(underMesos(ledger.play, variant))));
  return found;
}

export function breachesOf(play: Play, log?: (atMs: number, line: string) => void): Breach[] {
  const ledger = new Ledger(play, log);
  const watched = new Map<string, Breach>();
  ledger.watchers.push(...WATCHERS.map((create) => create(ledger, reportInto(watched, ledger))));
  perform(play, ledger);

  const outcomes = outcomesBeside(ledger, 0);
  for (let variant = 1; variant < REFERENCES && outcomes.size > 0; variant++) {
    const again = outcomesBeside(ledger, variant);
    for (const key of outcomes.keys()) if (!again.has(key)) outcomes.delete(key);
  }
  return [...watched.values(), ...outcomes.values()];
}

function* simpler(play: Play): Generator<Play> {
  const { members, roles, agents } = play;
  if (members.length > 1) for (const i of members.keys()) yield { ...play, members: members.toSpliced(i, 1) };
  for (const name of Object.keys(roles)) {
    yield { ...play, roles: Object.fromEntries(Object.entries(roles).filter(([other]) => other !== name)) };
  }
  if (play.reservedFor !== undefined) yield { ...play, reservedFor: undefined };
  if (play.offerBudget < 1000) yield { ...play, offerBudget: 1000 };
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
    if (breachesOf(next).some((breach) => breach.check === check)) return shrink(next, check);
  }
  return play;
}
