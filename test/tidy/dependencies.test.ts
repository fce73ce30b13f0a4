/** package.json declares the packages that src and bench load, and no others. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { COPYING_MODULES } from '../../scripts/lib/copied-packages.mjs';
import { assertTidy, importsOf, packageOf, projectFiles, show, type TextFile, type Violation } from './sources.js';

type Versions = Readonly<Record<string, string>>;

interface Manifest {
  readonly dependencies: Versions;
  readonly devDependencies: Versions;
}

/** The files that may load a development dependency, because the build copies it (docs/adr/0015). */
const COPIES: Readonly<Record<string, string>> = { ...COPYING_MODULES, preact: 'src/clients/ui/' };

/** The packages that a file loads by `requireInPackage`. A path in front of the name is a copy. */
function requiredBy({ text }: TextFile): string[] {
  return [...text.matchAll(/\brequireInPackage\('([^.'][^']*)'/g)].map(([, name]) => name!);
}

function checkDependencies(files: readonly TextFile[], manifest: Manifest, ofBuild: readonly string[]): Violation[] {
  const violations: Violation[] = [];
  const unused = new Set(Object.keys(manifest.dependencies).filter((name) => !ofBuild.includes(name)));

  for (const file of files) {
    const required = requiredBy(file).map((specifier) => ({ specifier, line: 1, typeOnly: false }));
    for (const { specifier, line, typeOnly } of [...importsOf(file), ...required]) {
      if (/^(\.|node:)/.test(specifier)) continue;

      const name = packageOf(specifier);
      if (!typeOnly) unused.delete(name);

      const isCopied = name in COPIES && file.path.startsWith(COPIES[name]!);
      const isDeclared = name in manifest.dependencies || ((typeOnly || isCopied) && name in manifest.devDependencies);
      if (!isDeclared) violations.push({ path: file.path, line, reason: `${name} is not a dependency` });
    }
  }

  for (const name of unused) violations.push({ path: 'package.json', line: 1, reason: `${name} is not used` });
  return violations;
}

test('finds undeclared and unused packages; types and copies need only a development dependency', () => {
  const manifest = {
    dependencies: { ws: '^8', yaml: '^2', esbuild: '^1' },
    devDependencies: { pino: '1', preact: '1' },
  };
  const files = [
    { path: 'src/a.ts', text: "import 'ws/lib.js';\nimport type { A } from 'pino';\nimport type { B } from 'yaml';" },
    { path: 'src/b.ts', text: "requireInPackage('esbuild');\nimport('pino');\nimport 'preact';\nimport 'node:fs';" },
    { path: 'src/c.ts', text: "import type { C } from '@a/b/c';" },
    { path: 'src/clients/ui/d.ts', text: "import 'preact/hooks';" },
  ];
  assert.deepEqual(show(checkDependencies(files, manifest, [])).split('\n'), [
    'src/b.ts:2: pino is not a dependency',
    'src/b.ts:3: preact is not a dependency',
    'src/c.ts:1: @a/b is not a dependency',
    'package.json:1: yaml is not used',
  ]);
});

test('every package that src and bench load is declared, and every dependency is used', () => {
  const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as Manifest;
  // The install script compiles the addon with these headers where no prebuilt one loads.
  assert.match(readFileSync('binding.gyp', 'utf8'), /node-addon-api/);
  assertTidy(checkDependencies(projectFiles(/^(src|bench)\/.*\.tsx?$/), manifest, ['node-addon-api']));
});
