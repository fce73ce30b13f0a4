/**
 * `npm run test:cgroup2 [-- WORD…]`: runs the tests of cgroups in a virtual machine whose kernel has only cgroup v2.
 * Needs Debian on x86-64 with runc and busybox-static, but neither KVM nor root. QEMU and a kernel are downloaded once
 * into `build-vm`, or METE_VM_CACHE.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { ROOT, run } from './lib/process.mjs';
import { compiledTest, translateTests } from './lib/test-files.mjs';

const FILES = [
  'test/containers/cgroups/cgroups.test.ts',
  'test/containers/cgroups/cpuset.test.ts',
  'test/containers/cgroups/delegation.test.ts',
  'test/agent/shell/isolation.test.ts',
];
const TREE = `build-tests-${process.pid}`;
const MAX_SECONDS = 1200;

const words = process.argv.slice(2);
const files = FILES.filter((path) => words.length === 0 || words.some((word) => path.includes(word)));
await ensureModules();
await ensureDist();
ensureAddon();
try {
  await translateTests(TREE);
  const tests = files.map((path) => `${TREE}/${compiledTest(path)}`).join(' ');
  const command = `METE_TEST_GUEST=1 node --test --test-concurrency=1 --test-reporter=spec ${tests}`;
  // The pipe keeps the runner from redrawing the serial console.
  writeFileSync(join(ROOT, TREE, 'guest.sh'), `set -o pipefail\n${command} | cat\n`);
  const cache = process.env['METE_VM_CACHE'] ?? join(ROOT, 'build-vm');
  mkdirSync(cache, { recursive: true });
  const script = join(ROOT, 'scripts/lib/cgroup2-vm.sh');
  process.exitCode = await run('bash', [script, cache, ROOT, join(ROOT, TREE, 'guest.sh'), String(MAX_SECONDS)]);
} finally {
  rmSync(join(ROOT, TREE), { recursive: true, force: true });
}
