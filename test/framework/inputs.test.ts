/** Inputs: files, directories and patterns, their order, and errors. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { gatherInputs } from '../../src/framework/modules/shell/inputs.js';

const root = mkdtempSync(join(tmpdir(), 'mete-inputs-'));
after(() => rmSync(root, { recursive: true, force: true }));
for (const folder of ['a', 'a/deep', 'b']) mkdirSync(join(root, folder));
const files = {
  'a/2.txt': '22',
  'a/1.txt': '1',
  'a/deep/3.log': '333',
  'a/.hidden': 'h',
  'b/empty.txt': '',
  'b/ä.txt': 'ä',
};
for (const [path, text] of Object.entries(files)) writeFileSync(join(root, path), text);

async function names(words: string[], copies?: number): Promise<string[]> {
  const inputs = await gatherInputs(
    words.map((word) => join(root, word)),
    copies,
  );
  inputs.forEach((input, i) => assert.equal(input.index, i));
  return inputs.map(({ path, bytes }) => `${path.slice(root.length + 1)}:${bytes}`);
}

test('a file, a directory with all files below it, a pattern; sorted by path, without duplicates', async () => {
  assert.deepEqual(await names(['a/2.txt']), ['a/2.txt:2']);
  assert.deepEqual(await names(['a']), ['a/1.txt:1', 'a/2.txt:2', 'a/deep/3.log:3']);
  assert.deepEqual(await names(['**/*.txt']), ['a/1.txt:1', 'a/2.txt:2', 'b/empty.txt:0', 'b/ä.txt:2']);
  assert.deepEqual(await names(['a/2.txt', 'a', 'a/*.txt']), ['a/1.txt:1', 'a/2.txt:2', 'a/deep/3.log:3']);
});

test('a pattern that matches directories stands for the files in them', async () => {
  for (const day of ['2026-01/part', '2026-02', '2027-01']) mkdirSync(join(root, 'logs', day), { recursive: true });
  const logs = ['2026-01/a.log', '2026-01/part/b.log', '2026-01/.hidden', '2026-02/c.log', '2026-03.log'];
  for (const path of [...logs, '2027-01/d.log']) writeFileSync(join(root, 'logs', path), '');
  const expected = ['2026-01/a.log', '2026-01/part/b.log', '2026-02/c.log', '2026-03.log'].map((p) => `logs/${p}:0`);
  assert.deepEqual(await names(['logs/2026-*']), expected);
  assert.deepEqual(await names(['logs/2026-0?']), expected.slice(0, 3));
  assert.deepEqual(await names(['logs/*/c.*']), ['logs/2026-02/c.log:0']);
  rmSync(join(root, 'logs'), { recursive: true });
});

test('archives are detected by their content, tar also within gzip', async () => {
  mkdirSync(join(root, 'archives'));
  const header = Buffer.alloc(512);
  header.write('a.txt');
  header.write('ustar', 257);
  const tar = Buffer.concat([header, Buffer.alloc(1024)]);
  const contents: Record<string, Uint8Array> = {
    'a.txt': Buffer.from('PK is a fine start for a text'),
    'b.log': Buffer.from('504b0304', 'hex'),
    'c.zip': Buffer.from(`504b0506${'00'.repeat(18)}`, 'hex'),
    'd.tar': tar,
    'e.tar.gz': gzipSync(tar),
    'f.txt.gz': gzipSync('text'),
    'g.gz': gzipSync(tar).subarray(0, 12),
  };
  for (const [name, bytes] of Object.entries(contents)) writeFileSync(join(root, 'archives', name), bytes);
  const inputs = await gatherInputs([join(root, 'archives')]);
  assert.deepEqual(
    inputs.map(({ archive }) => archive),
    [undefined, 'zip', 'zip', 'tar', 'tar', undefined, undefined],
  );
  rmSync(join(root, 'archives'), { recursive: true });
});

test('files whose names are not UTF-8 are read, also below such directories', async () => {
  const folder = Buffer.concat([Buffer.from(join(root, 'old/')), Buffer.from('caf\u00e9', 'latin1')]);
  mkdirSync(folder, { recursive: true });
  writeFileSync(Buffer.concat([folder, Buffer.from('/\u00fc.txt', 'latin1')]), '12');
  writeFileSync(join(root, 'old/plain.txt'), '1');
  const expected = ['old/caf\udce9/\udcfc.txt:2', 'old/plain.txt:1'];
  assert.deepEqual(await names(['old']), expected);
  assert.deepEqual(await names(['old/**/*.txt']), expected);
  for (const direct of ['old/caf\udce9', 'old/caf\udce9/\udcfc.txt']) {
    assert.deepEqual(await names([direct]), expected.slice(0, 1));
  }
  rmSync(folder, { recursive: true });
  rmSync(join(root, 'old'), { recursive: true });
});

test('copies are separate files', async () => {
  assert.deepEqual(await names(['a/deep'], 3), Array(3).fill('a/deep/3.log:3'));
});

test('inputs have size and modification time; symbolic links are followed', async () => {
  symlinkSync(join(root, 'a/1.txt'), join(root, 'link.txt'));
  const [input] = await gatherInputs([join(root, 'link.txt')]);
  assert.equal(input!.bytes, 1);
  assert.equal(input!.mtimeMs, statSync(join(root, 'a/1.txt')).mtimeMs);
});

test('a directory with a link to itself or a directory above is read once', async () => {
  mkdirSync(join(root, 'loop/deep'), { recursive: true });
  writeFileSync(join(root, 'loop/1.txt'), '1');
  writeFileSync(join(root, 'loop/deep/2.txt'), '22');
  symlinkSync('..', join(root, 'loop/deep/above'));
  symlinkSync('.', join(root, 'loop/same'));
  symlinkSync('../b', join(root, 'loop/other'));
  const expected = ['loop/1.txt:1', 'loop/deep/2.txt:2', 'loop/other/empty.txt:0', 'loop/other/ä.txt:2'];
  assert.deepEqual(await names(['loop']), expected);
  assert.deepEqual(await names(['loop/**']), expected);
  assert.deepEqual(await names(['loop/same/*.txt']), ['loop/same/1.txt:1']);
  rmSync(join(root, 'loop'), { recursive: true });
});

test('a linked directory within another is read, also if their names begin alike', async () => {
  for (const folder of ['v1', 'v1-logs', 'releases']) mkdirSync(join(root, 'nested', folder), { recursive: true });
  writeFileSync(join(root, 'nested/v1/1.txt'), '1');
  writeFileSync(join(root, 'nested/v1-logs/2.txt'), '22');
  symlinkSync('../v1', join(root, 'nested/releases/current'));
  symlinkSync('../v1-logs', join(root, 'nested/v1/logs'));
  const expected = ['nested/releases/current/1.txt:1', 'nested/releases/current/logs/2.txt:2'];
  assert.deepEqual(await names(['nested/releases']), expected);
  assert.deepEqual(await names(['nested/releases/**/*.txt']), expected);
  rmSync(join(root, 'nested'), { recursive: true });
});

test('a directory that cannot be read is an error, not empty', async () => {
  const closed = join(root, 'shared/closed');
  // Only root can read lost+found, which each ext4 file system has. Hidden files are no inputs.
  const ignored = ['shared/lost+found', 'shared/disk/.trash'].map((path) => join(root, path));
  for (const folder of [closed, ...ignored]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(root, 'shared/open.txt'), '1');
  chmodSync(root, 0o755);
  for (const folder of [closed, ...ignored]) chmodSync(folder, 0);
  await asNobody(async () => {
    const message = /input ".*shared\/closed": it cannot be read: EACCES.*check its permissions/;
    for (const word of ['shared', 'shared/closed', 'shared/**/*.txt']) {
      await assert.rejects(names([word]), { code: 'INVALID_ARGUMENT', message }, word);
    }
    assert.deepEqual(await names(['shared/*.txt']), ['shared/open.txt:1'], 'this pattern does not enter it');
  });
  chmodSync(closed, 0o755);
  await asNobody(async () => assert.deepEqual(await names(['shared']), ['shared/open.txt:1']));
  for (const folder of ignored) chmodSync(folder, 0o755);
});

test('a link in an input directory that leads nowhere is an error, not empty', async () => {
  mkdirSync(join(root, 'links'));
  writeFileSync(join(root, 'links/a.txt'), '1');
  symlinkSync('/no/such/lock', join(root, 'links/.#a.txt'));
  assert.deepEqual(await names(['links']), ['links/a.txt:1'], 'hidden files are no inputs');
  symlinkSync('/no/such/file', join(root, 'links/b.txt'));
  const message = /b\.txt": it cannot be read: ENOENT.*remove this link, or restore its target/;
  await assert.rejects(names(['links']), { code: 'INVALID_ARGUMENT', message });
  assert.deepEqual(await names(['links/**']), ['links/a.txt:1'], 'patterns skip it');
  rmSync(join(root, 'links'), { recursive: true });
});

/** Runs as a user without privileges. */
async function asNobody(body: () => Promise<void>): Promise<void> {
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) process.seteuid!(65_534);
  try {
    await body();
  } finally {
    if (isRoot) process.seteuid!(0);
  }
}

test('missing files, patterns without matches, special files and too many files are errors', async () => {
  const refused = async (words: string[], message: RegExp, copies?: number): Promise<void> => {
    await assert.rejects(gatherInputs(words, copies), { name: 'MeteError', message });
  };
  await refused([join(root, 'nothing')], /no such file or directory/);
  await refused([join(root, 'nothing-*')], /no file matches the pattern/);
  await refused(['/dev/null'], /not a regular file or directory/);
  await refused([join(root, 'a')], /a module reads at most 1000000 files/, 400_000);
});

test('an empty directory is valid and has no files', async () => {
  mkdirSync(join(root, 'void'));
  assert.deepEqual(await names(['void']), []);
});

test('hidden files and empty directories are named', async () => {
  const warnings: string[] = [];
  await gatherInputs([join(root, 'a'), mkdtempSync(join(root, 'none-'))], 1, (text) => warnings.push(text));
  assert.match(warnings.join('\n'), /^skipped .*a\/\.hidden: hidden .*\n.*none-\w+ has no input files$/);
});

test('.meteignore holds inside a folder, also behind links; named files and patterns are sent', async () => {
  const project = join(root, 'project');
  for (const folder of ['.git', 'data/private', 'data/keys']) mkdirSync(join(project, folder), { recursive: true });
  for (const name of ['.env', 'data/a', 'data/keys/b.pem', 'data/private/c']) writeFileSync(join(project, name), '');
  writeFileSync(join(project, '.meteignore'), '.env\n*.pem\nprivate/\n/data\n');
  symlinkSync('../.env', join(project, 'data/link'));

  const warnings: string[] = [];
  const sent = async (word: string): Promise<string[]> => {
    const inputs = await gatherInputs([join(project, word)], 1, (text) => warnings.push(text));
    return inputs.map(({ path }) => path.slice(project.length + 1));
  };
  assert.deepEqual(await sent('data'), ['data/a']);
  assert.match(warnings.pop()!, /^skipped .*b\.pem and 2 more inputs, which \.meteignore names$/);
  assert.deepEqual(await sent('data/keys/*'), ['data/keys/b.pem']);
  assert.match(warnings.pop()!, /b\.pem, despite \.meteignore$/);

  assert.deepEqual([await sent('data/private'), await sent('.env'), warnings], [['data/private/c'], ['.env'], []]);
  await assert.rejects(sent('data/keys'), /names all files in it/);
});
