/** Builds another commit of this repository in build-against/, with its own build scripts. */
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { modulesMissing } from './modules.mjs';
import { capture, npmCommand, ROOT, run, say } from './process.mjs';
import { readJson } from './stamp.mjs';

const EXIT_USAGE = 64;

/** The folder of a built commit; a built checkout is used as it is. Ends the process on failure.
 * @param {string} name a commit, tag or branch, or the path of a checkout */
export async function builtCommit(name) {
  const checkout = resolve(process.env['INIT_CWD'] ?? '.', name);
  if (name.includes('/') && existsSync(join(checkout, 'dist/bin/mete.js'))) return checkout;
  const found = capture('git', ['rev-parse', '--verify', '--quiet', '--end-of-options', `${name}^{commit}`]);
  if (found.code !== 0) {
    say(`--against ${JSON.stringify(name)}: it is neither a commit nor the path of a built checkout; see git log`);
    process.exit(EXIT_USAGE);
  }
  const commit = found.text.trim();
  const folder = join(ROOT, 'build-against', commit.slice(0, 12));
  const stamp = join(folder, 'built');
  if (existsSync(stamp)) return folder;
  say(`building ${name} in ${folder}`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const archive = join(folder, 'source.tar');
  const check = (/** @type {number} */ code) => {
    if (code === 0) return;
    say(`${name} cannot be built; see the errors above`);
    process.exit(1);
  };
  check(await run('git', ['archive', '--output', archive, commit]));
  check(await run('tar', ['-xf', archive], { cwd: folder }));
  rmSync(archive);
  // Otherwise its scripts install its own packages.
  const { packages } = JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8'));
  if (modulesMissing(packages, readJson('node_modules/.package-lock.json')?.packages) === null) {
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
  }
  check(await run(...npmCommand(['run', '--silent', 'compile']), { cwd: folder }));
  writeFileSync(stamp, commit);
  return folder;
}
