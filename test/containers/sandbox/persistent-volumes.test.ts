/** A volume keeps its place and its data, whatever was fetched into the sandbox. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { linkVolumes } from '../../../src/containers/sandbox/persistent-volumes.js';

const FETCHED = {
  folder: (path: string) => {
    mkdirSync(path);
    writeFileSync(join(path, 'db'), 'sent');
  },
  file: (path: string) => writeFileSync(path, 'sent'),
  link: (path: string) => symlinkSync('elsewhere', path),
};

for (const [kind, create] of Object.entries(FETCHED)) {
  test(`a fetched ${kind} at the path of a volume is moved aside`, (t) => {
    const root = mkdtempSync(join(tmpdir(), 'mete-volumes-'));
    t.after(() => rmSync(root, { recursive: true }));
    const sandbox = join(root, 'sandbox');
    const volume = { path: join(root, 'volume'), containerPath: 'data/', mode: 'RW' } as const;
    mkdirSync(sandbox);
    mkdirSync(volume.path);
    writeFileSync(join(volume.path, 'db'), 'rows');
    create(join(sandbox, 'data'));
    create(join(sandbox, 'data.sent'));

    assert.deepEqual(linkVolumes([volume], sandbox, true), ['data/'], 'a running executor keeps its files');
    linkVolumes([volume], sandbox);
    linkVolumes([volume], sandbox);

    assert.equal(readFileSync(join(sandbox, 'data/db'), 'utf8'), 'rows');
    assert.deepEqual(readdirSync(sandbox).sort(), ['data', 'data.sent', 'data.sent2', 'stderr']);
    assert.match(readFileSync(join(sandbox, 'stderr'), 'utf8'), /^mete: .* is now data\.sent2\n$/);
  });
}
