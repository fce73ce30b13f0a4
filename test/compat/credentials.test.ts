/** Agents, frameworks and operators of the last release authenticate at masters with their secrets. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { addressOf, type MasterProcess } from '../e2e/masters.js';
import { type Ground, openGround, waitFor } from '../e2e/ground.js';
import { LAST_RELEASE, releasedProgram } from './released-program.js';

const SECRETS = { agent: 'agents only', jobs: 'für Aufträge', ops: 'for: people' };

const released = await releasedProgram(LAST_RELEASE);
const program = 'program' in released ? released.program : '';

describe('programs of the last release', { skip: 'missing' in released && released.missing }, () => {
  let ground: Ground;
  let master: MasterProcess;

  /** Writes a file that only its owner can read. */
  const write = (name: string, content: unknown): string => {
    const path = join(ground.directory, name);
    writeFileSync(path, JSON.stringify(content), { mode: 0o600 });
    return path;
  };
  const credential = (principal: keyof typeof SECRETS): string[] => [
    '--credential',
    write(principal, { principal, secret: SECRETS[principal] }),
  ];

  before(async () => {
    ground = await openGround();
    const credentials = Object.entries(SECRETS).map(([principal, secret]) => ({ principal, secret }));
    const running = ground.start([
      ...['master', '--ip', '127.0.0.1', '--port', '0', '--log-level', 'info'],
      ...['--credentials', write('credentials', { credentials }), '--authenticate-http-readwrite'],
      ...['--authenticate-frameworks', '--authenticate-agents', '--authenticate-http-readonly'],
      ...['--operators', Object.keys(SECRETS).join()],
    ]);
    master = { running, address: await addressOf(running) };
  });
  after(() => ground.close());

  test('authenticate with the secrets of a master of this version', async () => {
    const to = ['--master', master.address];
    const place = ['--ip', '127.0.0.1', '--port', '0', '--work-dir', join(ground.directory, 'work')];
    const agent = ground.start(['agent', ...to, ...place, ...credential('agent')], { program });
    const agents = async (...flags: string[]): Promise<unknown> =>
      JSON.parse((await ground.run(['agents', ...to, '--json', ...flags], { program })).stdout || 'null');
    const isRegistered = async (): Promise<boolean> =>
      JSON.stringify(await agents(...credential('ops'))).includes('"active":true');
    await waitFor('the agent to register', isRegistered, () => [agent.output, master.running.output], 60_000);
    assert.equal(await agents(), null, 'an operator without a secret');

    const execute = ['execute', ...to, '--name', 'one', '--command', 'echo done'];
    const { code, stdout, stderr } = await ground.run([...execute, ...credential('jobs')], { program });
    assert.equal(code, 0, `${stdout}\n${stderr}`);
    assert.match(stdout, /TASK_FINISHED/);
  });
});
