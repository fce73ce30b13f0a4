/** A place for checks: as a task in this directory would have it. */
import type { ProbePlace } from '../../../src/agent/executor/probe.js';
import { SpawnLauncher } from '../../../src/containers/launch/spawn-launcher.js';

export function placeIn(directory: string): ProbePlace {
  const environment = { PATH: process.env['PATH']! };
  const launch = { id: 'task', command: { shell: true, value: 'true' }, directory, environment, user: null } as const;
  return { launcher: new SpawnLauncher(), launch };
}
