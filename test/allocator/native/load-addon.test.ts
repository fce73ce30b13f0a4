/** The loader of the native engine: it finds the addon, rejects invalid files, and reports the reasons. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { mix32 } from '../../../src/base/mix32.js';
import { loadAddon } from '../../../src/allocator/native/load-addon.js';
import { MIX32_DATA, mix32Lines } from './mix32-data.js';

const here = loadAddon();
const noAddon = 'addon' in here ? false : `no addon on this machine: ${here.reasons.join('; ')}`;

/** Runs a callback with a temporary package directory that has only a manifest. */
function inEmptyPackage(version: string, use: (root: string) => void): void {
  const root = mkdtempSync(join(tmpdir(), 'mete-loader-'));
  try {
    writeFileSync(join(root, 'package.json'), JSON.stringify({ name: 'mete', version }));
    use(root);
  } finally {
    rmSync(root, { recursive: true });
  }
}

function reasonsOf(load: ReturnType<typeof loadAddon>): string {
  assert.ok('reasons' in load, 'expected no addon');
  return load.reasons.join('; ');
}

test('the addon agrees with the TypeScript mix32', { skip: noAddon }, () => {
  assert.ok('addon' in here);
  for (const value of [0, 1, 7, 0x7fffffff, 0x80000000, 0xffffffff]) {
    assert.equal(here.addon.mix32(value), mix32(value));
  }
});

test('without a binary the reason names the platform', () => {
  inEmptyPackage('0.1.0', (root) => {
    assert.match(reasonsOf(loadAddon({ root })), new RegExp(`not built.*${process.platform}-${process.arch}`));
  });
});

test('reports the errors of a failed build', () => {
  inEmptyPackage('0.1.0', (root) => {
    mkdirSync(join(root, 'build'));
    writeFileSync(join(root, 'build/addon.json'), JSON.stringify({ reasons: ['no C++ compiler in PATH'] }));
    assert.equal(reasonsOf(loadAddon({ root })), 'no C++ compiler in PATH');
  });
});

test('reports an invalid binary as a reason, not an exception', () => {
  inEmptyPackage('0.1.0', (root) => {
    mkdirSync(join(root, 'build/Release'), { recursive: true });
    writeFileSync(join(root, 'build/Release/mete_engine.node'), 'not a binary');
    assert.match(reasonsOf(loadAddon({ root })), /^build\/Release\/mete_engine\.node does not load: /);
  });
});

test('rejects a binary of another version', { skip: noAddon }, () => {
  assert.ok('addon' in here);
  const { path, addon } = here;
  inEmptyPackage('99.0.0', (root) => {
    assert.match(reasonsOf(loadAddon({ root, path })), new RegExp(`is of version ${addon.version}, not 99\\.0\\.0`));
  });
});

test('loads a prebuilt binary if there is no build', { skip: noAddon }, () => {
  assert.ok('addon' in here);
  const { path, addon } = here;
  inEmptyPackage(addon.version, (root) => {
    const folder = join(root, `prebuilds/${process.platform}-${process.arch}`);
    mkdirSync(folder, { recursive: true });
    copyFileSync(path, join(folder, 'mete_engine.node'));
    const load = loadAddon({ root });
    assert.ok('addon' in load && load.path.startsWith(folder));
  });
});

test('the recorded mix32 values are up to date', () => {
  assert.equal(readFileSync(MIX32_DATA, 'utf8'), mix32Lines(), 'run: npm run golden');
});
