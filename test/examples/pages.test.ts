/**
 * The programs shown in the documentation equal the files in docs/examples and print the documented output. (Those of
 * docs/run/modules.md are tested in test/framework/module-docs.test.ts.)
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/** The fenced block that follows a marker comment `<!-- name -->` in a page. */
function blockAfter(page: string, marker: string): string {
  const at = page.indexOf(`<!-- ${marker} -->`);
  assert.ok(at >= 0, `${marker} exists in the page`);
  const open = page.indexOf('```', at);
  const start = page.indexOf('\n', open) + 1;
  return page.slice(start, page.indexOf('```', start)).trimEnd();
}

/** Pages with a program and its output. */
const PAGES = [
  ['node/connect.md', 'connect.ts'],
  ['node/fair-gate.md', 'fair-gate.ts'],
  ['node/in-process.md', 'in-process.ts'],
  ['node/allocator.md', 'library.ts'],
  ['node/rows.md', 'rows.ts'],
  ['node/rows.md', 'rows-in-use.ts'],
  ['node/testing.md', 'testing.ts'],
  ['node/testing.md', 'testing-calls.ts'],
];

for (const [name, program] of PAGES) {
  const page = readFileSync(`${ROOT}docs/${name}`, 'utf8');
  const path = `docs/examples/${program}`;

  test(`docs/${name} shows the current ${program}`, () => {
    const source = readFileSync(`${ROOT}${path}`, 'utf8');
    assert.equal(blockAfter(page, path), source.slice(source.indexOf('\nimport ') + 1).trimEnd());
  });

  test(`${program} prints the output in docs/${name}, and ends by itself`, () => {
    const printed = execFileSync(process.execPath, ['--import', 'tsx', path], { cwd: ROOT, encoding: 'utf8' });
    assert.equal(printed.trimEnd(), blockAfter(page, `output of ${path}`));
  });
}
