/** The types of the npm package, as programs with different module systems see them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../scripts/lib/process.mjs';
import type { Project } from './project.js';

const PROGRAMS = {
  'module.mts': `
import { connect, defineModule, HierarchicalAllocator, type Scheduler, SchedulerDriver, startAgent } from 'mete';
import { parseResources } from 'mete/allocator';
import { testCluster } from 'mete/testing';
const { masters } = await testCluster({ agents: 2 });
new SchedulerDriver({ resourceOffers: () => undefined }, { masters, frameworkInfo: { user: 'u', name: 'n' } });
new HierarchicalAllocator().addAgent({ id: 'a', total: parseResources('cpus:1') });
const lengths: AsyncGenerator<number> = (await connect()).map((text: string) => text.length, ['a']);
await startAgent({ resources: parseResources('cpus:1'), gcDelayMs: '1h' }).catch(() => lengths);
const scheduler: Scheduler = {
  resourceOffers: (driver, offers) => offers.forEach(({ id, resources }) => {
    const amount: number | undefined = resources[0]?.scalar;
    driver.declineOffer(id, { refuseSeconds: amount ?? 0 });
  }),
  registered: (driver): SchedulerDriver => driver,
  statusUpdate: (_driver, { state }) => { if (state === 'TASK_FINISHED') return; },
};
const driver = new SchedulerDriver(scheduler, { masters: ['a:1'], frameworkInfo: { user: 'u', name: 'n' } });
driver.call({ type: 'SUPPRESS', roles: ['a'] });
new HierarchicalAllocator({ engine: 'typescript' }).run(0);
export default defineModule({
  name: 'sum',
  needs: { cpus: 1, memMb: 32 },
  split: () => ({ units: 10, unit: 'numbers', piece: (from: number, to: number) => [from, to] }),
  run: ([from, to]) => to! - from!,
  merge: (a, b: number) => a + b,
});
`,
  'common.cts': `
import mete = require('mete');
import allocator = require('mete/allocator');
const resources: mete.Resources = allocator.parseResources('cpus:1');
resources.toString();
`,
  'script.cjs': `
const { MeteError, parseResources } = require('mete');
parseResources('cpus:1').toString();
new MeteError('NOT_FOUND', { field: 'a', value: 1, reason: 'b', hint: 'c' }).code.toUpperCase();
`,
  'wrong.mts': `
import type { SchedulerDriver } from 'mete';
export const stop = (driver: SchedulerDriver): void => driver.call({ type: 'NONSENSE' });
`,
  'wrong.cjs': "require('mete').parseResources(5);",
} as const;

/** Type checks programs together with the two wrong ones: only their mistakes must be found. */
function assertTypes(project: Project, names: readonly (keyof typeof PROGRAMS)[], ...flags: string[]): void {
  project.write(PROGRAMS);
  const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules/@types')];
  // The types of browsers that the compiler brings need no check.
  const common = ['--noEmit', '--strict', '--target', 'es2023', '--allowJs', '--checkJs', '--skipDefaultLibCheck'];
  const tsc = [process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc'), ...common, ...types, ...flags];
  const { stdout } = project.run([...tsc, ...names, 'wrong.mts', 'wrong.cjs'], 2);
  assert.match(stdout, /^wrong\.mts\(3,.*NONSENSE/m);
  assert.match(stdout, /^wrong\.cjs\(1,.*'number'/m);
  assert.deepEqual(stdout.match(/^\S+(?=\(\d+,\d+\): error)/gm)?.sort(), ['wrong.cjs', 'wrong.mts'], stdout);
}

const ALL = ['module.mts', 'common.cts', 'script.cjs'] as const;

export const TYPE_CHECKS: Readonly<Record<string, (project: Project) => void>> = {
  'one file that needs no other package': ({ folder }) => {
    const text = readFileSync(join(folder, 'node_modules/mete/dist/types.d.cts'), 'utf8');
    assert.doesNotMatch(text, /\bfrom '|\bimport\(|TypeBox/);
    assert.match(text, /^declare class SchedulerDriver /m);
  },
  nodenext: (project) => assertTypes(project, ALL, '--module', 'nodenext'),
  // The declarations themselves were checked above.
  node16: (project) => assertTypes(project, ALL, '--module', 'node16', '--skipLibCheck'),
  bundler: (project) => assertTypes(project, ALL, '--module', 'preserve', '--skipLibCheck'),
  node10: (project) => {
    assertTypes(project, ['common.cts', 'script.cjs'], '--module', 'commonjs', '--skipLibCheck');
  },
};
