/** How a process is started in the container of an OCI runtime: plain data, which the command host gets. */
import type { ImageConfig } from '../images/images.js';
import type { NetworkInfos } from '../../protocol/messages/container.js';
import type { ContainerSetup } from '../containerizer.js';
import type { ImageHealthCheck } from './image-health-check.js';
import type { ImageVolume } from './overlay.js';
import type { OciContainer } from './runtime.js';

export interface OciSetup extends ContainerSetup {
  readonly containerizer: 'mesos';
  readonly oci: OciContainer;
  /** Options of the overlay at `rootfs` in the bundle. */
  readonly overlay: string;
  /** Volumes with images; absent: none. */
  readonly imageVolumes?: readonly ImageVolume[];
  /** Its cgroup, below the mount point of each controller. */
  readonly cgroupsPath: string;
  /** Where its processes see the sandbox. */
  readonly sandbox: string;
  /** The variables of the image, which those of the task override. */
  readonly environment: Readonly<Record<string, string>>;
  /** The command of the image, for tasks without one. */
  readonly image: Pick<ImageConfig, 'entrypoint' | 'cmd'>;
  /** What the tag `latest` stood for; absent: the image has another name. */
  readonly imageDigest?: string | undefined;
  /** The stop signal of the image, for its first process; absent: all processes get SIGTERM. */
  readonly stopSignal?: NodeJS.Signals | undefined;
  /** The same for a signal without a name, as SIGRTMIN+3 (37). Command hosts of former releases ignore it. */
  readonly realTimeStopSignal?: number | undefined;
  /** HEALTHCHECK of the image, for tasks without a health check; absent: none. */
  readonly healthCheck?: ImageHealthCheck | undefined;
  /** Names of its devices. */
  readonly gpus: readonly string[];
  /** Its networks; empty: that of the agent. */
  readonly networkInfos: NetworkInfos;
}

export function isOciSetup(setup: ContainerSetup): setup is OciSetup {
  return setup.containerizer === 'mesos';
}
