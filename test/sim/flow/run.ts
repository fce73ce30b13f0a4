/**
 * `npm run test:flow -- FIRST-LAST` checks the plays with these seeds; `--family NAME` and `--max-agents N` leave
 * others out. With one seed, or the name of a known play, it prints the play. `--trace` adds its messages,
 * `--shrink CHECK` simplifies it first, and `--mesos` uses Mesos' flow.
 *
 * The last line is a digest of all messages that the masters have sent. A change that only saves time must keep it.
 */
import { parseArgs } from 'node:util';
import { createDigest } from '../../../src/platform/runner/journal-digest.js';
import { BREACHES, type Exemption, EXEMPTIONS } from './check.js';
import { judge, shrink } from './judge.js';
import { KNOWN_PLAYS } from './known-plays.js';
import { MESOS_FLOW } from './perform.js';
import type { Play } from './play.js';
import { randomPlay } from './random-play.js';
import { mostPlaysWith } from './usual-exemptions.js';

const { values: flags, positionals } = parseArgs({
  options: {
    trace: { type: 'boolean' },
    mesos: { type: 'boolean' },
    shrink: { type: 'string' },
    family: { type: 'string' },
    'max-agents': { type: 'string' },
  },
  allowPositionals: true,
});

const flow = flags.mesos ? MESOS_FLOW : undefined;
const digest = createDigest();

function showOne(given: Play): boolean {
  const play = flags.shrink === undefined ? given : shrink(given, flags.shrink);
  const { members, ...cluster } = play;
  console.log(JSON.stringify(cluster));
  for (const { work, ...member } of members) {
    console.log(JSON.stringify({ ...member, work: work.length > 6 ? `${work.length} jobs` : work }));
  }

  const log = flags.trace ? (atMs, line) => console.log(`${atMs} ${line}`) : undefined;
  const { breaches, exemptions } = judge(play, flow, log, digest);
  for (const { reason, name } of exemptions) console.log(`exemption ${reason}: ${name}`);
  for (const { check, text } of breaches) console.log(`breach ${check}: ${text}`);
  return breaches.length === 0;
}

/** The seeds of each kind of finding, once for each client, and the text of the first. */
class Tally {
  private readonly found = new Map<string, { text: string; seeds: number[] }>();

  add(name: string, seed: number, text: string): void {
    if (!this.found.has(name)) this.found.set(name, { text, seeds: [] });
    this.found.get(name).seeds.push(seed);
  }

  playsWith(name: string): number {
    return new Set(this.found.get(name)?.seeds).size;
  }

  print(title: string): void {
    for (const name of [...this.found.keys()].sort()) {
      const { text, seeds } = this.found.get(name);
      const plays = [...new Set(seeds)];
      console.log(
        `${title} ${name}: ${seeds.length} clients in ${plays.length} plays: ${plays.slice(0, 12).join(' ')}`,
      );
      console.log(`  ${text}`);
    }
  }
}

/** The usual rates are those of all families together, under the default flow. */
function areExemptionsUsual(exemptions: Tally, plays: number): boolean {
  if (flags.mesos || flags.family !== undefined || flags['max-agents'] !== undefined) return true;

  const reasons = Object.keys(EXEMPTIONS) as Exemption[];
  const overused = reasons.filter((reason) => exemptions.playsWith(reason) > mostPlaysWith(reason, plays));
  for (const reason of overused) {
    const most = mostPlaysWith(reason, plays);
    console.log(`exemption ${reason} is used in ${exemptions.playsWith(reason)} plays; at most ${most} may use it`);
  }
  return overused.length === 0;
}

function checkAll(from: number, to: number): boolean {
  const breaches = new Tally();
  const exemptions = new Tally();
  const counts = { plays: 0, passed: 0, working: 0, stuck: 0, holderTasks: 0, lost: 0 };

  function check(play: Play): void {
    const verdict = judge(play, flow, undefined, digest);
    if (verdict.breaches.length === 0) counts.passed++;
    for (const { check: name, text } of verdict.breaches) breaches.add(name, play.seed, `${BREACHES[name]}\n  ${text}`);
    for (const { reason } of verdict.exemptions) exemptions.add(reason, play.seed, EXEMPTIONS[reason]);

    for (const { member, nextJob, isHolder, launches, lostTasks } of verdict.ledger.clients) {
      if (member.work.length > 0) counts.working++;
      if (nextJob !== undefined && !play.isSaturated) counts.stuck++;
      if (!isHolder || member.kind === 'stale') continue;

      counts.holderTasks += launches.length + lostTasks;
      counts.lost += lostTasks;
    }
  }

  for (let seed = from; seed <= to; seed++) {
    const play = randomPlay(seed);
    if (play.agents > Number(flags['max-agents'] ?? Infinity) || play.family !== (flags.family ?? play.family))
      continue;

    counts.plays++;
    try {
      check(play);
    } catch (error) {
      breaches.add('error', seed, error.stack);
    }
  }

  exemptions.print('exemption');
  breaches.print('breach');
  console.log(`${counts.stuck} of ${counts.working} clients with work have a job that never starts`);
  console.log(`${counts.lost} of ${counts.holderTasks} tasks of holders that heed rescinds are lost in races`);
  console.log(`${counts.passed} of ${counts.plays} plays keep the laws`);
  return areExemptionsUsual(exemptions, counts.plays) && counts.plays > 0 && counts.passed === counts.plays;
}

function run(wanted: string): boolean {
  if (wanted in KNOWN_PLAYS) return showOne(KNOWN_PLAYS[wanted]);

  const [, first, last] = /^(\d+)(?:-(\d+))?$/.exec(wanted) ?? [];
  if (first === undefined) {
    console.error(`give a seed, FIRST-LAST, or one of ${Object.keys(KNOWN_PLAYS).join(', ')}`);
    process.exit(64);
  }
  return last === undefined ? showOne(randomPlay(Number(first))) : checkAll(Number(first), Number(last));
}

const results = (positionals.length > 0 ? positionals : ['1-5000']).map(run);
console.log(`digest of all messages: ${digest.end()}`);
process.exitCode = results.includes(false) ? 1 : 0;
