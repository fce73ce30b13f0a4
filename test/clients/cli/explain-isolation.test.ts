/** `mete agent --explain-isolation`: the facts follow from the settings and the machine. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { explainIsolation } from '../../../src/clients/cli/daemons/explain-isolation.js';
import { AGENT_SETTINGS } from '../../../src/daemon/settings/agent-settings.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { canSwitchUser } from '../../../src/containers/launch/users.js';

async function explain(flags: Readonly<Record<string, unknown>>): Promise<string> {
  return (await explainIsolation(loadConfig(AGENT_SETTINGS, { workDir: '/srv/agent', ...flags }, {}, undefined))).join(
    '\n',
  );
}

test('tells which limits an agent enforces, and where sandboxes are', async () => {
  const text = await explain({ workDir: '/srv/mete' });
  assert.match(text, /cpus +not limited.*\n +memory +not limited/);
  assert.match(text, /\/srv\/mete\/slaves/);
  assert.doesNotMatch(await explain({ isolation: 'cgroups' }), /not limited/);
  assert.match(await explain({ cpusetCpus: '0' }), /runs on all CPUs: --cpuset-cpus only limits tasks with an image/);
  const confined = await explain({ isolation: 'cgroups,cgroups/cpuset', cpusetCpus: '0' });
  assert.match(confined, /runs on the CPUs 0$|cgroups\/cpuset does not work/m);
  await assert.rejects(explain({ cpusetCpus: '3-1' }), /--cpuset-cpus.*not a list of numbers.*0-3,8/);
});

const skip = !canSwitchUser() && 'needs root';

test('finds secrets of an agent that its tasks may read', { skip }, async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-explain-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  chmodSync(directory, 0o755);
  const credential = join(directory, 'agent.json');
  writeFileSync(credential, '{"principal": "agent", "secret": "s1"}', { mode: 0o644 });
  const flags = { credential, defaultTaskUser: 'nobody' };
  const warning = `can read the secrets of --credential; to prevent it: chmod go-rwx ${credential}`;
  assert.match(await explain(flags), new RegExp(warning));
  chmodSync(credential, 0o600);
  assert.doesNotMatch(await explain(flags), /secrets/);
  assert.match(await explain(flags), /user +that of its framework; nobody if that is root/);
  assert.match(await explain({}), /can read and write every file/);
  // Containers often have no limit.
  assert.match(await explain({}), /maximum number per user(?:, except root: \d+|: unlimited)$/m);
  assert.match(await explain(flags), /maximum number per user: (?:\d+|unlimited)$/m);
  await assert.rejects(explain({ defaultTaskUser: 'no-such-user' }), /no such user on this machine/);
});
