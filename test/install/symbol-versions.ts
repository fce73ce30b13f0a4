/** The versions of system libraries that the binaries of an installed package need. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { OLDEST_GLIBC } from '../../scripts/lib/portable-build.mjs';
import type { Project } from './project.js';

/** What Node needs, or else what RHEL 8 has. */
const NEWEST_ALLOWED: Readonly<Record<string, string>> = {
  GLIBC: OLDEST_GLIBC,
  GLIBCXX: '3.4.25',
  CXXABI: '1.3.11',
  GCC: '7.0.0',
};

const EXPECTED = ['mete_engine.node', 'mete_launcher', 'node.napi.glibc.node', 'uws_linux_x64_127.node', 'esbuild'];

function isAllowed(version: string): boolean {
  const [, library = '', number = ''] = /^([A-Z]+)_([\d.]+)$/.exec(version) ?? [];
  return library in NEWEST_ALLOWED && number.localeCompare(NEWEST_ALLOWED[library]!, 'en', { numeric: true }) <= 0;
}

/** Covers mete's dependencies, too. Binaries for musl are left out. */
export function assertLoadsOnOldestGlibc(project: Project): void {
  const binaries = readdirSync(join(project.folder, 'node_modules'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => !/[.-]musl[./]/.test(path) && readFileSync(path).toString('latin1', 0, 4) === '\x7fELF');
  const missing = EXPECTED.filter((name) => !binaries.some((path) => path.endsWith(`/${name}`)));
  assert.deepEqual(missing, []);

  const faults = binaries.flatMap((path) => {
    const { stdout } = project.run(['readelf', '--wide', '--version-info', '--dynamic', path]);
    const needed = [...stdout.matchAll(/Name: (\S+) +Flags:/g)].map(([, version]) => version!);
    const folders = [...stdout.matchAll(/\(R(?:UN)?PATH\).*\[(\/.*)\]/g)].map(([, folder]) => folder!);
    return [...needed.filter((version) => !isAllowed(version)), ...folders].map((need) => `${path} needs ${need}`);
  });
  assert.deepEqual(faults, []);
}
