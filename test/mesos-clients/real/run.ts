/**
 * `npm run test:clients [-- --of mesos|slurm] [--only TEXT] [--write]`: installs third-party clients of Mesos and Slurm
 * from their registries, and runs them unmodified against real masters and agents. --write writes the results of
 * Mesos' clients into docs/mesos/compatibility.md; without it the page must have the same results.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { SLURM_CLIENTS } from '../../clients/slurm/real/clients.js';
import { openGround } from '../../e2e/ground.js';
import { AVMESOS } from './avmesos.js';
import { type Check, type Client, MissingTool, Unavailable } from './client.js';
import { FENZO } from './fenzo.js';
import { FLINK } from './flink.js';
import { JAVA_DRIVERS } from './java-drivers.js';
import { MESOS_GO } from './mesos-go.js';
import { NAGIOS } from './nagios.js';
import { checkPage, FEATURES, type Passed, writePage } from './page.js';
import { PYMESOS } from './pymesos.js';
import { SINGULARITY } from './singularity.js';
import { SPARK } from './spark.js';
import { TFMESOS2 } from './tfmesos2.js';

const CLIENTS: readonly Client[] = [
  PYMESOS,
  MESOS_GO,
  AVMESOS,
  JAVA_DRIVERS,
  SPARK,
  SINGULARITY,
  TFMESOS2,
  FLINK,
  FENZO,
  NAGIOS,
];

const TEXT = { type: 'string' } as const;
const { values } = parseArgs({ options: { of: TEXT, only: TEXT, write: { type: 'boolean' } } });
const only = values.only?.toLowerCase() ?? '';
const isCi = (process.env['CI'] ?? '') !== '';

const passed: Passed[] = [];
const skipped: string[] = [];
let failed = 0;

/** Maximum length of a printed reason, which may contain the state of a cluster. */
const MAX_CHARACTERS = 4000;

function report(result: 'ok' | 'FAILED' | 'skipped', text: string, reason = ''): void {
  const shown = reason.length <= MAX_CHARACTERS ? reason : `${reason.slice(0, MAX_CHARACTERS)}…`;
  console.log(`${result.padEnd(7)} ${text}${shown === '' ? '' : `\n${shown.replace(/^/gm, '    ')}`}`);
}

async function play(client: Client, directory: string): Promise<void> {
  const { name, version } = client;
  const sinceMs = performance.now();
  const seconds = (): string => `${((performance.now() - sinceMs) / 1000).toFixed(0)} s`;
  const ground = await openGround();
  const check = async ({ program, what }: Check, run: () => Promise<void>): Promise<void> => {
    const text = `${name} ${version}, ${program}: ${what.replace(FEATURES, '')}`;
    try {
      await run();
      passed.push({ client, program, what });
      report('ok', `${text} (${seconds()})`);
    } catch (error) {
      failed++;
      report('FAILED', text, (error as Error).message);
    }
  };
  try {
    mkdirSync(directory);
    await client.run({ directory, ground, check, write: values.write === true });
  } catch (error) {
    const text = `${name} ${version}`;
    if (error instanceof Unavailable && !(isCi && error instanceof MissingTool)) {
      skipped.push(name);
      report('skipped', text, error.message);
    } else {
      failed++;
      report('FAILED', text, (error as Error).message);
    }
  }
  try {
    await ground.close();
  } catch (error) {
    // The other clients continue and clean up.
    failed++;
    report('FAILED', `${name} ${version}: processes are left`, (error as Error).message);
  }
}

const root = mkdtempSync(join(tmpdir(), 'mete-clients-'));

async function playAll(of: string, clients: readonly Client[]): Promise<number> {
  const chosen = clients.filter(({ name }) => (values.of ?? of) === of && name.toLowerCase().includes(only));
  await Promise.all(chosen.map((client) => play(client, join(root, client.name.replaceAll(' ', '-')))));
  return chosen.length;
}

let isWhole: boolean;
try {
  isWhole = (await playAll('mesos', CLIENTS)) === CLIENTS.length && failed === 0 && skipped.length === 0;
  await playAll('slurm', SLURM_CLIENTS);
} finally {
  rmSync(root, { recursive: true, force: true });
}
const ofMesos = passed.filter(({ client }) => CLIENTS.includes(client));
if (isWhole && values.write === true) writePage(ofMesos);
else if (isWhole && !checkPage(ofMesos)) {
  failed++;
  report('FAILED', 'docs/mesos/compatibility.md', 'it differs from this run: npm run test:clients -- --write');
}
console.log(`${passed.length} passed, ${failed} failed${skipped.length === 0 ? '' : `, ${skipped.length} skipped`}`);
process.exitCode = failed === 0 && (passed.length > 0 || skipped.length > 0) ? 0 : 1;
