/** The documents of a release. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { capture } from '../../scripts/lib/process.mjs';
import { checkVersion, cutChangelog, provenanceOf } from '../../scripts/lib/release-notes.mjs';

test('a version is not below the current one', () => {
  for (const version of ['0.9.0', '0.10.0', '1.0.0-rc.1']) checkVersion(version, '0.9.0');
  checkVersion('1.0.0', '1.0.0-rc.1');
  for (const version of ['0.8.9', '0.9.0-rc.1']) assert.throws(() => checkVersion(version, '0.9.0'), /is below/);
  for (const version of ['v1.0.0', '1.0', '01.0.0', '']) {
    assert.throws(() => checkVersion(version, '0.9.0'), /is not a version/);
  }
});

test('the unreleased changes become the section of the version, and its notes', () => {
  const older = '## [0.1.0] - 2026-01-01\n\n- Old.\n';
  const added = '### Added\n\n- New $& thing.\n';
  const { changelog, notes } = cutChangelog(`# Log\n\n## [Unreleased]\n\n${added}\n${older}`, '0.2.0', '2026-02-02');
  assert.equal(changelog, `# Log\n\n## [Unreleased]\n\n## [0.2.0] - 2026-02-02\n\n${added}\n${older}`);
  assert.equal(notes, added);
  assert.throws(() => cutChangelog(changelog, '0.2.0', '2026-03-03'), /already has version 0\.2\.0/);
  assert.throws(() => cutChangelog(changelog, '0.3.0', '2026-03-03'), /has no changes/);
  assert.match(readFileSync('CHANGELOG.md', 'utf8'), /^## \[Unreleased\]$/m);
});

test('the provenance names the package by its digest, and the commit', () => {
  const bytes = Buffer.from('abc');
  const source = { repository: 'git+https://example.org/mete.git', commit: 'c0ffee', lockFile: bytes };
  const { subject, predicate } = provenanceOf({ ...source, version: '0.2.0', packed: bytes, tools: {} });
  assert.equal(subject[0]?.name, 'pkg:npm/mete@0.2.0');
  assert.match(subject[0].digest.sha512, /^ddaf35a193617aba/);
  assert.deepEqual(predicate.buildDefinition.resolvedDependencies[0], {
    uri: 'git+https://example.org/mete.git@refs/tags/v0.2.0',
    digest: { gitCommit: 'c0ffee' },
  });
});

test('the script rejects wrong arguments', () => {
  const release = (...args: string[]): string => capture(process.execPath, ['scripts/release.mjs', ...args]).text;
  assert.match(release(), /^mete: usage: /);
  assert.match(release('next'), /"next" is not a version/);
  assert.match(release('99.0.0', '--repository', 'git+https://me:pw@example.org/a'), /without credentials/);
});
