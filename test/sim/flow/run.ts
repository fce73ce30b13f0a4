/**
 * `npm run test:flow -- FIRST-LAST` checks the plays with these seeds. With one seed, or the name of a known play, it
 * prints the play. `--trace` adds its messages, `--shrink CHECK` simplifies it first, and `--mesos` uses Mesos' flow.
 * `--max-agents N` leaves larger plays out.
 */
import { parseArgs } from 'node:util';
import { breachesOf, shrink, underMesos } from './judge.js';
import { KNOWN_PLAYS } from './known-plays.js';
import { type Play, randomPlay } from './play.js';

const { values: flags, positionals } = parseArgs({
  options: {
    trace: { type: 'boolean' },
    mesos: { type: 'boolean' },
    shrink: { type: 'string' },
    'max-agents': { type: 'string' },
  },
  allowPositionals: true,
});

const inFlow = (play: Play): Play => (flags.mesos ? underMesos(play) : play);

function showOne(given: Play): number {
  const play = inFlow(flags.shrink === undefined ? given : shrink(given, flags.shrink));
  const { members, ...cluster } = play;
  console.log(JSON.stringify(cluster));
  for (const member of members)
    console.log(JSON.stringify({ ...member, work: play.isSaturated ? 'endless' : member.work }));

  const breaches = breachesOf(play, flags.trace ? (atMs, line) => console.log(`${atMs} ${line}`) : undefined);
  for (const { check, text } of breaches) console.log(`${check}: ${text}`);
  return breaches.length;
}

function checkAll(from: number, to: number): number {
  const byCheck = new Map<string, { example: string; seeds: Set<number> }>();
  let played = 0;
  let failed = 0;
  for (let seed = from; seed <= to; seed++) {
    const play = inFlow(randomPlay(seed));
    if (play.agents > Number(flags['max-agents'] ?? Infinity)) continue;

    let breaches;
    try {
      breaches = breachesOf(play);
    } catch (error) {
      breaches = [{ check: 'error', text: String(error) }];
    }

    played++;
    if (breaches.length > 0) failed++;
    for (const { check, text } of breaches) {
      if (!byCheck.has(check)) byCheck.set(check, { example: text, seeds: new Set() });
      byCheck.get(check).seeds.add(seed);
    }
  }

  for (const check of [...byCheck.keys()].sort()) {
    const { example, seeds } = byCheck.get(check);
    console.log(`${check}: ${seeds.size} plays: ${[...seeds].slice(0, 12).join(' ')}\n  ${example}`);
  }
  console.log(`${played - failed} of ${played} plays keep the laws`);
  return failed;
}

const [wanted = '1-5000'] = positionals;
const [, first, last] = /^(\d+)(?:-(\d+))?$/.exec(wanted) ?? [];
if (first === undefined && !(wanted in KNOWN_PLAYS)) {
  console.error(`give a seed, FIRST-LAST, or one of ${Object.keys(KNOWN_PLAYS).join(', ')}`);
  process.exit(64);
}

const failures =
  last === undefined
    ? showOne(KNOWN_PLAYS[wanted] ?? randomPlay(Number(first)))
    : checkAll(Number(first), Number(last));
process.exitCode = failures === 0 ? 0 : 1;
