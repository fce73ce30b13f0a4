/**
 * Released versions of mete, built from the history of this repository into `build-released/`, to run together with the
 * current one. They use the installed packages. Types are not checked, so a build takes seconds.
 */
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { glob } from 'tinyglobby';
import { ROOT } from '../../scripts/lib/process.mjs';

const run = promisify(execFile);

/** 0.7.0, whose processes work together with those of this version. */
export const LAST_RELEASE = 'cb8e0991';
/** 0.6.0, whose processes are refused. */
export const OUTDATED_RELEASE = '3b598ac1';

const PROGRAM = `#!/usr/bin/env node
const [, , command, ...rest] = process.argv;
const plain = command === 'executor' && rest.every((argument) => argument === '--jobs');
await import(plain ? '../executor/main.js' : '../src/bin/mete.js');
`;

/** `missing`: the reason if the program is unavailable. */
export type Released = { readonly program: string } | { readonly missing: string };

/** The program of a release. It is unavailable in a packed or shallow copy of the repository. */
export async function releasedProgram(commit: string): Promise<Released> {
  const folder = join(ROOT, 'build-released', commit);
  const program = join(folder, 'dist', 'bin', 'mete.js');
  if (existsSync(program)) return { program };
  try {
    await run('git', ['cat-file', '-e', `${commit}^{tree}`], { cwd: ROOT });
  } catch {
    return { missing: `the history of the repository does not have ${commit}` };
  }
  mkdirSync(join(ROOT, 'build-released'), { recursive: true });
  const fresh = mkdtempSync(join(ROOT, 'build-released', 'new-'));
  try {
    chmodSync(fresh, 0o755); // masters may run under a service account
    const archive = join(fresh, 'source.tar');
    await run('git', ['archive', '--output', archive, commit], { cwd: ROOT });
    await run('tar', ['-xf', archive, '-C', fresh]);
    rmSync(archive);
    symlinkSync(join(ROOT, 'node_modules'), join(fresh, 'node_modules'));
    await compile(fresh);
    if (!existsSync(folder)) renameSync(fresh, folder); // another test may have built it meanwhile
  } finally {
    rmSync(fresh, { recursive: true, force: true });
  }
  return { program };
}

async function compile(source: string): Promise<void> {
  const entryPoints = await glob(['src/**/*.ts', 'bench/**/*.ts'], { cwd: source });
  const dist = join(source, 'dist');
  await build({ absWorkingDir: source, entryPoints, outbase: '.', outdir: dist, format: 'esm', target: 'node22' });
  mkdirSync(join(dist, 'bin'));
  writeFileSync(join(dist, 'index.js'), "export * from './src/index.js';\n");
  writeFileSync(join(dist, 'bin', 'mete.js'), PROGRAM);
  // Agents start executors from these files, which the release's own script creates in a separate process.
  const script = pathToFileURL(join(source, 'scripts', 'lib', 'executor-files.mjs')).href;
  const code = 'const [script, to] = process.argv.slice(1); await (await import(script)).buildExecutorFiles(to)';
  const args = ['--input-type=module', '-e', code, script, join(dist, 'executor')];
  await run(process.execPath, args, { cwd: source });
}
