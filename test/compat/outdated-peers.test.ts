/** Processes from before the last release are refused with both versions and the way, and none of their tasks is lost. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import type { StateView } from '../e2e/cluster.js';
import { endOf, type Ground, openGround, PROGRAM, type Running, waitFor } from '../e2e/ground.js';
import { addressOf } from '../e2e/masters.js';
import { LAST_RELEASE, OUTDATED_RELEASE, releasedProgram } from './released-program.js';

const [outdated, last] = [await releasedProgram(OUTDATED_RELEASE), await releasedProgram(LAST_RELEASE)];
const skip = ('missing' in outdated && outdated.missing) || ('missing' in last && last.missing);
const OUTDATED = 'program' in outdated ? outdated.program : '';
const LAST = 'program' in last ? last.program : '';

const COMMON = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'info'];
const REFUSAL = /mete 0\.6\.0 \(protocol 9\) is too old for mete 0\.8\.0 .*upgrade all processes to 0\.7\.0 first/;

async function groundFor(t: TestContext): Promise<Ground> {
  const ground = await openGround();
  t.after(() => ground.close());
  return ground;
}

function startMaster(ground: Ground, program: string): Promise<string> {
  return addressOf(ground.start(['master', ...COMMON, '--engine', 'typescript'], { program }));
}

function agentArguments(ground: Ground, master: string): string[] {
  const workDir = mkdtempSync(join(ground.directory, 'agent-'));
  return ['agent', ...COMMON, '--master', master, '--work-dir', workDir, '--executor-reregistration-timeout', '8secs'];
}

async function hasLogged({ output }: Running, text: RegExp): Promise<void> {
  await waitFor(
    `the log line ${text}`,
    () => text.test(output.stderr),
    () => output,
  );
}

describe('processes of 0.6.0', { skip, timeout: 300_000 }, () => {
  for (const [what, ofMaster, ofAgent] of [
    ['an old agent', PROGRAM, OUTDATED],
    ['the agent of an old master', OUTDATED, PROGRAM],
  ] as const) {
    test(`${what} logs both versions and the way`, async (t) => {
      const ground = await groundFor(t);
      const master = await startMaster(ground, ofMaster);
      await hasLogged(ground.start(agentArguments(ground, master), { program: ofAgent }), REFUSAL);
    });
  }

  for (const [where, flags] of [
    ['in a command host', []],
    ['with its own process', ['--no-shared-command-executor']],
  ] as const) {
    test(`an agent stops at an old executor ${where}, and the last release takes its task back`, async (t) => {
      const ground = await groundFor(t);
      const master = await startMaster(ground, LAST);
      const args = [...agentArguments(ground, master), ...flags];
      const [started, end] = [join(ground.directory, 'started'), join(ground.directory, 'end')];

      const first = ground.start(args, { program: OUTDATED });
      const command = `mkdir ${started} && while [ ! -e ${end} ]; do sleep 0.1; done`;
      await ground.succeed(['run', '--master', master, '--name', 'old', '--detach', '--', 'sh', '-c', command], {
        program: LAST,
      });
      const state = async (): Promise<StateView> =>
        (await fetch(`http://${master}/state`)).json() as Promise<StateView>;
      const isRunning = async (): Promise<boolean> => (await state()).frameworks[0]?.tasks[0]?.state === 'TASK_RUNNING';
      await waitFor('the task', async () => existsSync(started) && (await isRunning()));
      first.child.kill('SIGKILL');
      await endOf(first, 'the old agent');

      const { code, stderr } = await ground.run(args);
      assert.notEqual(code, 0);
      assert.match(stderr, REFUSAL);
      assert.match(stderr, /start the former version of this agent now.*--recovery-timeout \(15mins\)/);

      ground.start(args, { program: LAST });
      await waitFor('the agent', async () => (await state()).activated_slaves === 1);
      writeFileSync(end, '');
      await ground.succeed(['wait', '--master', master, 'old'], { program: LAST });
    });
  }
});
