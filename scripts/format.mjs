/**
 * `npm run format [-- --check]`: formats the code with Prettier, and C++ with clang-format. With `--check` it changes
 * nothing, names the files that differ, and exits with 1.
 */
import { ensureModules } from './lib/modules.mjs';
import { capture, findProgram, run, say } from './lib/process.mjs';
import { filesBelow } from './lib/stamp.mjs';

/** Other major versions lay out some constructs differently. */
const CLANG_FORMAT_VERSION = 22;

const isCheck = process.argv.includes('--check');

function runPrettier() {
  const mode = isCheck ? '--check' : '--write';
  return run(process.execPath, ['node_modules/prettier/bin/prettier.cjs', mode, '--cache', '--log-level=warn', '.']);
}

/** Without the program, C++ is skipped with a notice; CI must have it. */
async function runClangFormat() {
  const name = `clang-format-${CLANG_FORMAT_VERSION}`;
  const program = findProgram([name, 'clang-format']);
  if (program === null || !capture(program, ['--version']).text.includes(`version ${CLANG_FORMAT_VERSION}.`)) {
    say(`format of C++ SKIPPED: no ${name} in PATH (Debian and Ubuntu: apt-get install ${name})`);
    return process.env['CI'] ? 1 : 0;
  }

  const files = filesBelow('native').filter((path) => /\.(cc|h)$/.test(path));
  const mode = isCheck ? ['--dry-run', '--Werror'] : ['-i'];
  return run(program, [...mode, ...files]);
}

await ensureModules();

const codes = [await runPrettier(), await runClangFormat()];
if (codes.some((code) => code !== 0)) {
  if (isCheck) say('to correct the layout, run: npm run format');
  process.exitCode = 1;
}
