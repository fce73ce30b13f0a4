/** Containers with images for tests, in a directory of their own. */
import { join } from 'node:path';
import { after } from 'node:test';
import { openCgroups } from '../../../src/containers/cgroups/cgroups.js';
import { CniNetworks } from '../../../src/containers/cni/networks.js';
import { DEFAULT_CAPABILITIES } from '../../../src/containers/oci/capabilities.js';
import { OciContainers, type OciOptions } from '../../../src/containers/oci/oci-containerizer.js';
import type { ImageStore } from '../../../src/containers/images/images.js';
import { NO_CGROUPS } from '../cgroups/no-cgroups.js';
import { SKIP } from './busybox.js';

const cgroupsDirectory = `mete-test-${process.pid}`;

// Runtimes leave the parents of their control groups.
after(() => {
  if (SKIP !== false || NO_CGROUPS !== false) return;
  const rules = { enforcesCpus: false, limitsSwap: false };
  openCgroups({ controllers: ['cpu', 'memory'], directory: cgroupsDirectory, ...rules }).release();
});

export function openContainers(ground: string, images: ImageStore, more: Partial<OciOptions> = {}): OciContainers {
  return new OciContainers({
    images,
    networks: new CniNetworks({
      configDirectory: null,
      pluginsDirectory: '/usr/lib/cni',
      directory: join(ground, 'networks'),
      warn: () => undefined,
    }),
    runtime: '/usr/sbin/runc',
    runtimeDirectory: join(ground, 'state'),
    workDir: ground,
    directory: join(ground, 'containers'),
    sandboxDirectory: '/mnt/mesos/sandbox',
    cgroupsDirectory,
    capabilities: { effective: DEFAULT_CAPABILITIES, bounding: DEFAULT_CAPABILITIES },
    allowsPrivileged: false,
    maxProcesses: 100,
    ...more,
  });
}
