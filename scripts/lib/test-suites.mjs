/**
 * Each test file is in one of four suites. `npm test` runs the quick one, which has every file that is not listed here.
 * The lists have beginnings of paths below test/.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './process.mjs';

/** @typedef {'quick' | 'more' | 'servers' | 'long'} Suite */

/** `npm run test:more`: slow tests of side features, unless a list below has them. CI runs it for each change. */
export const MORE = [
  'agent/executor/stop-signals',
  'agent/shell/keys',
  'agent/shell/memory-events',
  'agent/shell/ports-watch',
  'agent/shell/sandbox-guards',
  'agent/shell/sandbox-watch',
  'agent/shell/v1/authentication',
  'agent/shell/v1/executor-checks',
  'agent/shell/v1/sessions',
  'clients/cli/contexts/',
  'clients/cli/execute-networks',
  'clients/cli/interrupted-start',
  'clients/cli/tasks/exec',
  'clients/slurm/job-fields',
  'clients/slurm/parsers',
  'clients/ui/agent-tokens',
  'clients/ui/foreign-host',
  'clients/ui/journal',
  'compat/stored-data',
  'containers/archive/',
  'containers/images/',
  'containers/oci/',
  'library/paused-program',
  'library/small-faults',
  'platform/storage/s3-',
  'protocol/compiled-readers',
];

/**
 * `npm run test:servers`: what matters most among the tests with real servers: ZooKeeper, etcd, Docker, runc, a browser,
 * and clusters that are secured, restarted and upgraded. CI runs it for each change.
 */
export const SERVERS = [
  'agent/shell/isolation',
  'agent/shell/recovery',
  'agent/shell/restart',
  'clients/slurm/cases',
  'clients/slurm/owners',
  'clients/slurm/steps',
  'clients/ui/forms',
  'clients/ui/jobs',
  'clients/ui/lists',
  'clients/ui/output',
  'clients/ui/pages',
  'compat/credentials',
  'compat/downgrade',
  'compat/names',
  'compat/outdated-peers',
  'compat/rolling-upgrade',
  'containers/docker/docker-',
  'containers/oci/image-tasks',
  'e2e/agent-restart',
  'e2e/array-output',
  'e2e/batch-jobs',
  'e2e/closed/',
  'e2e/commands',
  'e2e/custom-sorter',
  'e2e/detached',
  'e2e/disk-faults',
  'e2e/early-signal',
  'e2e/failover',
  'e2e/lost-registry',
  'e2e/members',
  'e2e/node-reference/',
  'e2e/ordinary-code',
  'e2e/file-store',
  'e2e/full-agent-disk',
  'e2e/parse-limits',
  'e2e/program-results',
  'e2e/ranges',
  'e2e/reload',
  'e2e/restarts',
  'e2e/sent-folders',
  'e2e/sent-trees',
  'e2e/services',
  'e2e/takeover',
  'e2e/teams',
  'e2e/tls',
  'e2e/worked-cases',
  'platform/ha/',
  'platform/storage/backends',
];

/** `npm run test:long`: it repeats with random input, great numbers or a second client what other tests show once. */
export const LONG = [
  'agent/core/random-plays',
  'agent/executor/modules/heap-probe',
  'agent/executor/modules/memory-limits',
  'agent/shell/command-hosts',
  'agent/shell/fault-points',
  'agent/shell/large-tasks',
  'agent/shell/uri-passwords',
  'agent/shell/v1/executor-streams',
  'allocator/errors-random',
  'allocator/gangs-random',
  'allocator/laws-random',
  'allocator/planning-random',
  'allocator/precedence',
  'allocator/properties',
  'allocator/snapshot-random',
  'allocator/waiting',
  'bench/',
  'clients/cli/forecasts',
  'clients/cli/simulation',
  'clients/ui/actions',
  'clients/ui/certs-cluster',
  'clients/ui/container-',
  'clients/ui/history',
  'clients/ui/masters',
  'clients/ui/sign-out',
  'clients/ui/tls',
  'containers/cni/',
  'containers/folders/random-tasks',
  'containers/images/programs',
  'containers/sandbox/fetcher',
  'e2e/authentication',
  'e2e/bad-jobs',
  'e2e/documented-passwords',
  'e2e/election-servers',
  'e2e/faults',
  'e2e/history',
  'e2e/images',
  'e2e/isolation',
  'e2e/load',
  'e2e/load-balancer',
  'e2e/load-jobs',
  'e2e/measuring-tutorials',
  'e2e/monitoring',
  'e2e/operator-commands',
  'e2e/past-jobs',
  'e2e/past-output',
  'e2e/piscina-workers',
  'e2e/program',
  'e2e/rate-limits',
  'e2e/registry-images',
  'e2e/returning-executor',
  'e2e/s3-store',
  'e2e/secrets',
  'e2e/strict-agents',
  'e2e/task-groups',
  'e2e/team-permissions',
  'e2e/unauthenticated',
  'e2e/what-if',
  'e2e/word-count-inputs',
  'examples/',
  'faults/',
  'jobs/core/controller-ranges',
  'jobs/core/controller-restore',
  'framework/task-ends',
  'fuzz-http/',
  'library/call-faults',
  'library/gate-examples',
  'library/secured',
  'master/forecast',
  'master/random',
  'master/shell/history/plays',
  'master/shell/v1/many-frameworks',
  'mesos-clients/',
  'modules/wordcount',
  'platform/storage/lmdb-damage',
  'platform/storage/process-lock',
  'platform/transport/exchanges',
  'platform/transport/hostile',
  'platform/transport/many-clients',
  'platform/transport/pipelines',
  'protocol/invalid-messages',
  'scripts/',
  'sim/cluster-snapshot',
  'sim/connections',
  'sim/first-offers',
  'sim/idle-frameworks',
  'sim/invariants',
  'sim/journals',
  'sim/load/run-load',
  'sim/network',
  'sim/plan-simulation',
  'sim/preemption',
  'sim/random-faults',
  'sim/random-jobs',
  'sim/random-preemptions',
  'sim/registry-invariants',
  'sim/replay',
  'sim/script-parse',
  'sim/simulate-workload',
  'sim/trace-workload',
  'tidy/',
  'vectors/',
];

/** @param {string} path of a test file, as `test/e2e/load.test.ts` @returns {Suite} */
export function suiteOf(path) {
  const isIn = (/** @type {readonly string[]} */ list) => list.some((part) => path.startsWith(`test/${part}`));
  if (isIn(SERVERS)) return 'servers';
  if (isIn(LONG)) return 'long';
  return isIn(MORE) ? 'more' : 'quick';
}

/**
 * The suite `more` also repeats, with all their seeds, the quick tests that import test/seeds.ts.
 * @param {string} path @param {string} suite
 */
export function runsIn(path, suite) {
  if (suite !== 'more' || suiteOf(path) !== 'quick') return suiteOf(path) === suite;
  return readFileSync(join(ROOT, path), 'utf8').includes("../seeds.js';");
}

/** Whether it may share a process with other tests of its folder. @param {string} path */
export function isLight(path) {
  return ['quick', 'more'].includes(suiteOf(path));
}
