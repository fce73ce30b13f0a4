/** The Nagios plugin nagios-mesos from PyPI, which reads the endpoints of older versions of Mesos. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from '../../e2e/cluster.js';
import { type Client, type Context, type Ended, KIND, lastLines, runTool } from './client.js';
import { installWithPip } from './python.js';

const VERSION = '0.2.6';
const LIMIT_MS = 240_000;

/** What Python 3 writes in another way, and the option --port, which fails with every value. */
const CHANGES = [
  ['from urlparse import', 'from urllib.parse import'],
  ['Exception, e:', 'Exception as e:'],
  ['default=5050,', 'default=5050, type=int,'],
] as const;

function adapt(program: string): void {
  let text = readFileSync(program, 'utf8');
  for (const [before, after] of CHANGES) {
    assert.ok(text.includes(before), before);
    text = text.replace(before, after);
  }
  writeFileSync(program, text);
}

async function watch({ ground }: Context, python: string, program: string): Promise<void> {
  const cluster = await startCluster(ground, KIND, { agents: 2 });
  const [host, port] = cluster.master.split(':');
  const ask = (agents: number): Promise<Ended> =>
    runTool(python, [program, '-H', host!, '-P', port!, '-n', String(agents)], { limitMs: LIMIT_MS });
  const healthy = await ask(2);
  assert.equal(healthy.code, 0, lastLines(healthy));
  assert.match(healthy.stdout, /OK/);
  const lacking = await ask(3);
  assert.notEqual(lacking.code, 0, 'an agent is missing');
}

export const NAGIOS: Client = {
  name: 'nagios-mesos',
  version: VERSION,
  registry: 'PyPI',
  async run(context) {
    const place = join(context.directory, 'python');
    const python = await installWithPip(place, [`nagios-mesos==${VERSION}`]);
    const program = join(place, 'bin', 'check_mesos.py');
    adapt(program);
    await context.check({ program: 'check_mesos.py', what: 'leader, health and number of agents' }, () =>
      watch(context, python, program),
    );
  },
};
