/** Text from users and clients is parsed within the limits of src/base/parse-limits.ts. */
import { test } from 'node:test';
import { assertTidy, projectFiles } from './sources.js';

/** Beginnings of paths below src/ that may call `JSON.parse` without limits, by what they parse. */
const EXCEPTIONS = {
  'what the process has printed itself': `agent/executor/modules/heap-probe allocator/ base/audit library/calls/
    framework/modules/shell/bundle framework/modules/shell/stack-mapper master/shell/v1/operator-protobuf
    platform/telemetry/pretty-line sim/cluster/`,
  'what mete has installed or stored, and must open at any size': `agent/shell/sandbox-owners
    agent/shell/task-users base/package-folder clients/cli/jobs/detached/driver containers/cni/networks
    containers/images/layers/ containers/images/store/ containers/launch/ jobs/shell/archive- master/shell/history/
    jobs/shell/job-history platform/ha/ platform/transport/load-uws protocol/stored/`,
  'what the client of a thread has printed, whose code the thread runs': 'framework/modules/worker/',
  'responses of masters and agents, which grow with the cluster': `agent/shell/cluster-acls clients/cli/master-client
    clients/cli/jobs/managed/service-watch clients/cli/tasks/ clients/cli/views/ master/shell/master-roster
    framework/task/shell/execute platform/tls/fetch protocol/error-header sim/load/`,
  "output of the machine's container programs": 'containers/cni/plugin containers/docker/ containers/oci/',
};

test('a file that parses JSON checks the limits first', () => {
  const exceptions = Object.values(EXCEPTIONS).flatMap((paths) => paths.split(/\s+/));
  const unchecked = projectFiles(/^src\/.*\.ts$/)
    .filter(
      ({ text }) => text.includes('JSON.parse(') && !/checkJsonLimits|exceededJsonLimit|parseLimitedJson/.test(text),
    )
    .filter(({ path }) => !exceptions.some((start) => path.startsWith(`src/${start}`)));

  assertTidy(unchecked.map(({ path }) => ({ path, line: 1, reason: 'calls JSON.parse: use parseLimitedJson' })));
});
