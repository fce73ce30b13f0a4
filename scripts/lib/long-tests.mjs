/**
 * Test files that take long: `npm test` leaves them out, `npm run test:long` and `npm run test:all` run them. They
 * repeat with random input, great numbers, real elections or a second client what shorter tests show once.
 */
export const LONG = [
  'agent/core/random-plays', 'agent/shell/fault-points', 'agent/shell/large-tasks', 'agent/shell/recovery',
  'agent/shell/restart', 'agent/shell/uri-passwords', 'agent/shell/v1/executor-streams', 'allocator/errors-random',
  'allocator/laws-random', 'allocator/properties', 'allocator/snapshot-random', 'bench/', 'cli/simulation', 'clients/',
  'compat/rolling-upgrade', 'containers/cni/', 'containers/sandbox/fetcher', 'containers/oci/image-tasks',
  'e2e/agent-restart', 'e2e/authentication', 'e2e/bad-jobs', 'e2e/commands', 'e2e/detached', 'e2e/failover',
  'e2e/faults', 'e2e/images', 'e2e/isolation', 'e2e/load', 'e2e/operator-commands', 'e2e/program', 'e2e/rate-limits',
  'e2e/registry-images', 'e2e/returning-executor', 'e2e/secrets', 'e2e/strict-agents', 'e2e/task-groups', 'e2e/tls',
  'e2e/word-count-inputs', 'containers/docker/docker-', 'e2e/what-if', 'examples/', 'executor/jobs/memory-limits',
  'faults/', 'fuzz-http/', 'ha/', 'jobs/wordcount', 'load/run-load', 'master/random', 'master/shell/v1/many-frameworks',
  'protocol/invalid-messages', 'report/scale', 'scripts/', 'sim/', 'storage/backends', 'storage/lmdb-damage',
  'storage/process-lock', 'tidy/', 'transport/hostile', 'transport/many-clients', 'transport/pipelines', 'ui/masters',
  'allocator/gangs-random', 'allocator/waiting', 'images/programs', 'ui/actions', 'ui/container-', 'vectors/',
  'e2e/history', 'master/shell/history/plays', 'ui/history', 'ui/jobs',
  'e2e/services', 'e2e/load-balancer', 'compat/credentials',
  'library/gate-examples', 'ui/pages', 'ui/tls', 'ui/certs-cluster', 'e2e/strangers', 'e2e/documented-passwords',
  'engine/twins', 'executor/jobs/heap-probe', 'allocator/planning-random', 'allocator/plan-random', 'compat/names',
  'agent/shell/command-hosts', 'master/forecast', 'cli/forecasts', 'transport/exchanges', 'allocator/precedence',
];

/** @param {string} path of a test file, as `test/e2e/load.test.ts` @returns {boolean} */
export function isLong(path) {
  return LONG.some((part) => path.startsWith(`test/${part}`));
}
