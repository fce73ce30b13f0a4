/**
 * The systemd units and the settings shown in docs/operate/production.md: referenced files and settings exist, and tasks
 * survive a restart.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../scripts/lib/process.mjs';
import { cacheDirectory } from '../../src/bin/code-cache.js';
import { AGENT_SETTINGS } from '../../src/daemon/settings/agent-settings.js';
import { loadConfig } from '../../src/daemon/settings/config.js';
import { MASTER_SETTINGS } from '../../src/daemon/settings/master-settings.js';

type Unit = ReadonlyMap<string, string>;

/** Maps `Section.Name` to the value; our units repeat no name. Comments are on separate lines (systemd.syntax(7)). */
function readUnit(name: string): Unit {
  const unit = new Map<string, string>();
  let section = '';
  for (const line of readFileSync(join(ROOT, 'docs/examples/systemd', name), 'utf8').split('\n')) {
    if (line === '' || /^[#;]/.test(line)) continue;
    const [, header] = /^\[(\w+)\]$/.exec(line) ?? [];
    const [, key, value] = /^(\w+)=(.*)$/.exec(line) ?? [];
    if (header !== undefined) section = header;
    else {
      assert.ok(key !== undefined && value !== undefined, `${name}: ${line}`);
      assert.ok(!unit.has(`${section}.${key}`), `${name}: ${key} occurs twice`);
      unit.set(`${section}.${key}`, value);
    }
  }
  return unit;
}

/** The settings of a process as docs/operate/production.md shows them. */
function settingsOf(kind: string): string {
  const page = readFileSync(join(ROOT, 'docs/operate/production.md'), 'utf8');
  const [, json] = new RegExp(`^echo '(.*)' > /etc/mete/${kind}\\.json$`, 'm').exec(page) ?? [];
  assert.ok(json !== undefined, `production.md writes no ${kind}.json`);
  return json;
}

test('a restart stops only the agent process, and a task that runs out of memory does not stop it', () => {
  const unit = readUnit('mete-agent.service');
  const wanted = {
    'Service.KillMode': 'process',
    'Service.OOMPolicy': 'continue',
    'Service.TasksMax': 'infinity',
    // One value: the agent cannot know a soft limit of the unit, because Node raises it at start.
    'Service.LimitNOFILE': '524288',
    'Service.Restart': 'on-failure',
  };
  for (const [name, value] of Object.entries(wanted)) assert.equal(unit.get(name), value, name);
  // systemd would remove the directory when the unit stops, while executors wait for the agent.
  assert.equal(unit.get('Service.RuntimeDirectory'), undefined);
});

test('the units start existing programs with the documented settings and directories', () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-units-'));
  try {
    for (const [kind, settings] of [
      ['master', MASTER_SETTINGS],
      ['agent', AGENT_SETTINGS],
    ] as const) {
      const unit = readUnit(`mete-${kind}.service`);
      const words = unit.get('Service.ExecStart')!.split(' ');
      const program = words.find((word) => word.startsWith('/opt/mete/'))!;
      assert.ok(existsSync(join(ROOT, program.replace('/opt/mete/dist', 'src').replace(/js$/, 'ts'))), program);
      assert.deepEqual(words.slice(words.indexOf(program) + 1), [kind, '--config', `/etc/mete/${kind}.json`]);
      const file = join(directory, `${kind}.json`);
      writeFileSync(file, settingsOf(kind));
      const { workDir } = loadConfig(settings, {}, {}, file) as { workDir?: string };
      assert.equal(workDir, `/var/lib/${unit.get('Service.StateDirectory')}`);
      assert.ok(existsSync(join(ROOT, unit.get('Unit.Documentation')!.replace('file:///opt/mete/', ''))));
      const variables = unit
        .get('Service.Environment')!
        .split(' ')
        .map((word) => word.split('='));
      assert.equal(
        cacheDirectory(Object.fromEntries(variables)),
        `/var/cache/${unit.get('Service.CacheDirectory')}/mete`,
      );
      assert.equal(unit.get('Unit.StartLimitIntervalSec'), '0');
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
