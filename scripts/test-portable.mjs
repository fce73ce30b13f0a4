/**
 * `npm run test:portable [-- WORD…]`: runs the tests that depend on the platform as on macOS: without /proc, without
 * the native launcher, and with a temporary directory of the length that it has there. Needs root on Linux, for a mount
 * namespace.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { ROOT } from './lib/process.mjs';

/** Other files have tests that read /proc themselves, or need `ps`, which on Linux does not work without it. */
const TESTS = [
  'platform/system/',
  'platform/http/files',
  'platform/storage/process-lock',
  'agent/shell/runtime-dir',
  'agent/executor/host/',
  'e2e/tutorials',
  'e2e/jobs.test',
  'e2e/agent-restart',
  'e2e/past-output',
];
/** As /var/folders/ab/0123456789abcdefghijklmnopqrst/T. */
const TMPDIR_LENGTH = 48;
/** What Node reads on Linux, for which it has system calls on macOS. */
const FOR_NODE = ['self/stat', 'meminfo', 'cpuinfo', 'stat', 'loadavg', 'uptime'];

await ensureModules();
await ensureDist();
ensureAddon();
const ground = mkdtempSync(join('/tmp', 'mete-portable-'));
try {
  const [proc, TMPDIR] = [join(ground, 'proc'), join(ground, 'T').padEnd(TMPDIR_LENGTH, 'T')];
  mkdirSync(join(proc, 'self'), { recursive: true });
  for (const name of FOR_NODE) writeFileSync(join(proc, name), readFileSync(join('/proc', name)));
  const TEST_PROC = join(ground, 'real-proc');
  mkdirSync(TEST_PROC);
  mkdirSync(TMPDIR);
  chmodSync(ground, 0o755);
  chmodSync(TMPDIR, 0o1777);
  const given = process.argv.slice(2);
  const words = given.some((word) => !word.startsWith('-')) ? given : [...given, ...TESTS];
  const mounts = 'mount --rbind /proc "$TEST_PROC" && mount --bind -o ro "$0" /proc';
  const hidden = ['--mount', 'sh', '-c', `${mounts} && exec "$@"`, proc];
  const env = { ...process.env, TMPDIR, TEST_PROC, METE_LAUNCHER: '/nonexistent' };
  const command = [...hidden, process.execPath, 'scripts/test.mjs', ...words];
  process.exitCode = spawnSync('unshare', command, { cwd: ROOT, env, stdio: 'inherit' }).status ?? 1;
} finally {
  rmSync(ground, { recursive: true, force: true });
}
