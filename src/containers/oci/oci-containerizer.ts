/**
 * Containers with images, started by an OCI runtime. Images come from the image store; the changes of a container are
 * in a folder of its own, which is removed with it.
 */
import { chownSync, copyFileSync, existsSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { namesIn } from '../../platform/system/files.js';
import { CAPABILITIES } from '../../protocol/messages/linux.js';
import type { ImageConfig, ImageStore, PreparedImage } from '../images/images.js';
import { noteCachedImage } from '../sandbox/outdated-image.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import type { JoinedNetwork, Networks } from '../cni/networks.js';
import { ownerOf } from '../container-names.js';
import type { ContainerRequest } from '../containerizer.js';
import { LaunchTurns } from '../launch/launch-turns.js';
import { parseSignal } from '../processes/signals.js';
import { logsOf } from '../sandbox/log-folder.js';
import { openVolumes } from '../sandbox/persistent-volumes.js';
import { checkHostPorts } from '../port-mappings.js';
import { sharedMemoryMb } from '../amounts.js';
import type { User } from '../launch/users.js';
import { accountMounts } from './account-mounts.js';
import { createBundle, IMAGE_VOLUMES, readSetup, removeBundle, writeSetup, writeSpec } from './bundle.js';
import { capabilitiesOf, type CapabilityLimits } from './capabilities.js';
import { type CdiDevice, describeDevice } from './cdi.js';
import { variablesFor, withDevices } from './cdi-edits.js';
import { imageEnvironment } from './image-command.js';
import { healthCheckOf } from './image-health-check.js';
import { type ContainerUser, containerUserOf, findImageUser, hasHomeIn } from './image-user.js';
import { readMachineFacts } from './machine.js';
import type { ImageVolume } from './overlay.js';
import { rlimitsOf } from './rlimits.js';
import { deleteContainer, forgetContainer, type OciContainer } from './runtime.js';
import type { OciSetup } from './setup.js';
import { specOf, type SpecRequest } from './spec.js';
import { type Volume, volumeMounts } from './volumes.js';

/** Settings of the operator. */
export interface OciOptions {
  readonly images: ImageStore;
  readonly networks: Networks;
  /** The path of the OCI runtime. */
  readonly runtime: string;
  /** For the runtime's state; emptied by a reboot. */
  readonly runtimeDirectory: string;
  /** The work directory of the agent, with its persistent volumes. */
  readonly workDir: string;
  /** Has a folder for each container. */
  readonly directory: string;
  /** Where containers see their sandbox. */
  readonly sandboxDirectory: string;
  /** The parent of the cgroups of containers without limits, below the mount point of each controller. */
  readonly cgroupsDirectory: string;
  readonly capabilities: CapabilityLimits;
  /** Whether frameworks may request privileged containers, and to share namespaces of the agent. */
  readonly allowsPrivileged: boolean;
  readonly maxProcesses?: number | undefined;
}

type Limits = Pick<SpecRequest, 'capabilities' | 'rlimits' | 'isPrivileged' | 'maxProcesses'>;
type Image = NonNullable<ContainerInfo['mesos']>['image'];

/** Root may become the user of the image. Other users stay what they are: the image's author is not authorized. */
function isRoot(user: User | null): boolean {
  return user === null || user.uid === 0;
}

function userIn(image: PreparedImage, user: User | null, isNamed: boolean): ContainerUser {
  if (user !== null && !isRoot(user)) return containerUserOf(user);
  if (isNamed || image.config.user === '') return containerUserOf(null);
  return findImageUser(image.config.user, image.layers);
}

/**
 * The runtime takes HOME from the image's /etc/passwd; a user without a home directory there gets the sandbox.
 * `isOfImage`: the user is the one for whom the image may have set HOME.
 */
function withHome(
  { environment, sandbox }: Pick<OciSetup, 'environment' | 'sandbox'>,
  { layers }: PreparedImage,
  uid: number,
  isOfImage: boolean,
): OciSetup['environment'] {
  const hasHome = uid === 0 || (isOfImage && 'HOME' in environment) || hasHomeIn(layers, uid);
  return hasHome ? environment : { ...environment, HOME: sandbox };
}

/** The stop signal of an image; unknown ones are ignored. */
function stopSignalOf(text: string): Pick<OciSetup, 'stopSignal' | 'realTimeStopSignal'> {
  const signal = parseSignal(text);
  if (signal === null) return {};
  return typeof signal === 'number' ? { realTimeStopSignal: signal } : { stopSignal: signal };
}

/** Whether the framework requests a privileged container. */
function isPrivileged({ linuxInfo }: ContainerInfo): boolean {
  return linuxInfo?.seccomp?.unconfined === true;
}

/** Gives the container copies of the files about its network, which it may change. */
function withOwnFiles(network: JoinedNetwork, bundle: string): JoinedNetwork {
  const copies = Object.entries(network.files).map(([name, source]) => {
    const copy = join(bundle, name);
    copyFileSync(source, copy);
    return [name, copy];
  });
  return { ...network, files: Object.fromEntries(copies) as JoinedNetwork['files'] };
}

export class OciContainers {
  /** Containers with something to release. */
  private readonly known = new Set<string>();
  /** The ends of preparations, successful or not. */
  private readonly preparing = new Map<string, Promise<unknown>>();
  /** Images of many containers may be ready at the same time. */
  private readonly turns = new LaunchTurns();
  private readonly machine = readMachineFacts();

  constructor(private readonly options: OciOptions) {}

  /** Null: the container is supported. */
  refuse(container: ContainerInfo): string | null {
    const { linuxInfo } = container;
    const { allowsPrivileged, networks } = this.options;
    if (!allowsPrivileged) {
      if (linuxInfo?.sharePidNamespace === true) {
        return 'Sharing agent pid namespace with top-level container is not allowed';
      }
      if (linuxInfo?.ipcMode === 'SHARE_PARENT') {
        return 'Sharing agent IPC namespace with top-level container is not allowed';
      }
      if (isPrivileged(container)) return 'Containers without a seccomp profile are not allowed';
    }
    const images = [container.mesos?.image, ...(container.volumes ?? []).map(({ image }) => image)];
    if (images.some((image) => image?.type === 'APPC')) return 'Appc images are not supported';
    try {
      this.limitsOf(container);
    } catch (error) {
      return (error as Error).message;
    }
    return networks.refuse(container);
  }

  /** Pulls the image and writes the configuration. Rejects with MeteError or a text for the framework. */
  async prepare(request: ContainerRequest, container: ContainerInfo): Promise<OciSetup> {
    const { containerId } = request;
    this.known.add(containerId);
    const prepared = this.create(request, container).catch(async (error: unknown) => {
      await this.free(containerId);
      throw error;
    });
    this.preparing.set(
      containerId,
      prepared.catch(() => undefined),
    );
    try {
      return await prepared;
    } finally {
      this.preparing.delete(containerId);
    }
  }

  private async create(request: ContainerRequest, container: ContainerInfo): Promise<OciSetup> {
    const { networks, sandboxDirectory, allowsPrivileged, workDir } = this.options;
    const { containerId, signal, directory } = request;
    checkHostPorts(
      (container.networkInfos ?? []).flatMap(({ portMappings = [] }) => portMappings),
      request.resources,
    );
    const prepared = await this.pull(request, container.mesos?.image);
    const { imageVolumes, directories } = await this.prepareImageVolumes(request, container.volumes ?? []);
    const devices = await Promise.all((request.devices ?? []).map((device) => describeDevice(device)));
    const network = await networks.attach(containerId, container);
    await this.turns.next();
    signal.throwIfAborted();
    const user = userIn(prepared, request.user, request.command.user !== undefined);
    const isOfImage = user.uid !== statSync(directory).uid;
    if (isOfImage)
      for (const own of [directory, logsOf(directory)].filter(existsSync)) chownSync(own, user.uid, user.gid);
    await request.fetchAs?.(
      isOfImage ? { name: String(user.uid), uid: user.uid, gid: user.gid, groups: [], home: '/' } : request.user,
    );

    const { secretFiles, parent } = request;
    for (const file of secretFiles?.values() ?? []) chownSync(file, user.uid, user.gid);
    const persistent = openVolumes(workDir, request.resources, directory);
    const mounts = volumeMounts(container.volumes ?? [], persistent, {
      directory,
      target: sandboxDirectory,
      allowsPrivileged,
      secretFiles,
      images: directories,
      parent: parent && { ...parent, persistent: openVolumes(workDir, parent.resources, directory, true) },
    });
    const oci = this.containerOf(containerId);
    const overlay = createBundle(oci.bundle, prepared.layers);
    const cgroupsPath = request.group?.path ?? join('/', this.options.cgroupsDirectory, containerId);
    const spec = specOf({
      ...this.limitsOf(container),
      container,
      user,
      mayGainPrivileges: isRoot(request.user),
      shmMb: sharedMemoryMb(request.resources),
      machine: this.machine,
      network: withOwnFiles(network, oci.bundle),
      mounts: [...accountMounts(request.user, prepared.layers, oci.bundle, sandboxDirectory), ...mounts],
      workingDirectory: prepared.config.workingDir || sandboxDirectory,
      cgroupsPath,
    });
    writeSpec(oci.bundle, withDevices(spec, devices));
    const described = this.describe(oci, prepared.config, network, devices);
    const environment = withHome(described, prepared, user.uid, isRoot(request.user));
    const setup = { ...described, environment, overlay, imageVolumes, cgroupsPath, imageDigest: prepared.latestDigest };
    writeSetup(oci.bundle, setup);
    return setup;
  }

  /** Pulls an image and keeps it for the container. */
  private async pull(request: ContainerRequest, image?: Image): Promise<PreparedImage> {
    const { containerId, resolveSecret, signal, directory, user } = request;
    const { images } = this.options;
    const { name = '', config } = image?.docker ?? {};
    const credentials = config === undefined ? undefined : Buffer.from(resolveSecret(config)).toString();
    const pull = image?.cached === false ? 'always' : image?.cached === true ? 'missing' : 'latest';
    const prepared = await images.prepare({ name, pull, credentials, reader: user ?? undefined }, signal);
    if (prepared.registryFailure !== undefined) noteCachedImage(directory, name, prepared.registryFailure);
    await images.hold(this.holderOf(containerId), prepared);
    return prepared;
  }

  /** The images of volumes, each with a directory for the changes of the container. */
  private async prepareImageVolumes(
    request: ContainerRequest,
    volumes: readonly Volume[],
  ): Promise<{
    readonly imageVolumes: readonly ImageVolume[];
    readonly directories: ReadonlyMap<Volume, string>;
  }> {
    const imageVolumes: ImageVolume[] = [];
    const directories = new Map<Volume, string>();
    const { bundle } = this.containerOf(request.containerId);
    for (const volume of volumes) {
      if (volume.image === undefined) continue;
      const { layers } = await this.pull(request, volume.image);
      const directory = join(IMAGE_VOLUMES, String(imageVolumes.length));
      imageVolumes.push({ directory, options: createBundle(join(bundle, directory), layers) });
      directories.set(volume, join(bundle, directory, 'rootfs'));
    }
    return { imageVolumes, directories };
  }

  setupOf(containerId: string): OciSetup | null {
    return readSetup(this.containerOf(containerId).bundle) as OciSetup | null;
  }

  /** Frees everything that `prepare` took, also for the tasks of an executor. Never rejects. */
  async release(containerId: string): Promise<void> {
    const isOwn = (id: string): boolean => id === containerId || ownerOf(id) === containerId;
    // Network plugins that still attach a container would take an address after it was detached.
    await Promise.all([...this.preparing].filter(([id]) => isOwn(id)).map(([, over]) => over));
    await Promise.all([...this.known].filter(isOwn).map((id) => this.free(id, true)));
  }

  /** `hasEnded`: none of its processes runs. */
  private async free(containerId: string, hasEnded = false): Promise<void> {
    this.known.delete(containerId);
    const { images, networks } = this.options;
    const oci = this.containerOf(containerId);
    const setup = this.setupOf(containerId);
    // Devices may have hooks, which only the runtime runs.
    const isPlain = hasEnded && setup?.gpus.length === 0;
    if (setup !== null && !(isPlain && (await forgetContainer(oci, setup.cgroupsPath)))) await deleteContainer(oci);
    const ignore = (): void => undefined;
    // After a crash of the agent, `sweep` finds the container by its folder and its images.
    await networks.detach(containerId).catch(ignore);
    await Promise.all([
      removeBundle(oci.bundle).catch(ignore),
      images.release(this.holderOf(containerId)).catch(ignore),
    ]);
  }

  async sweep(keep: ReadonlySet<string>): Promise<void> {
    const suffix = this.holderOf('');
    const holders = (await this.options.images.holders().catch(() => [])).filter((name) => name.endsWith(suffix));
    const own = holders.map((name) => name.slice(0, -suffix.length));
    for (const id of new Set([...namesIn(this.options.directory), ...own])) this.known.add(id);
    await Promise.all([...this.known].filter((id) => !keep.has(ownerOf(id))).map((id) => this.free(id)));
  }

  /** Agents may share an image store, in which each must only release what its own containers hold. */
  private holderOf(containerId: string): string {
    return `${containerId}@${basename(this.options.runtimeDirectory)}`;
  }

  /** Throws if the framework requests invalid limits, or more than it may. */
  private limitsOf(container: ContainerInfo): Limits {
    const { capabilities, allowsPrivileged, maxProcesses } = this.options;
    const limits = allowsPrivileged ? { ...capabilities, bounding: CAPABILITIES } : capabilities;
    return {
      capabilities: capabilitiesOf(container.linuxInfo, limits),
      rlimits: rlimitsOf(container.rlimitInfo),
      isPrivileged: isPrivileged(container),
      maxProcesses,
    };
  }

  private describe(
    oci: OciContainer,
    config: ImageConfig,
    network: JoinedNetwork,
    devices: readonly CdiDevice[],
  ): Omit<OciSetup, 'overlay' | 'cgroupsPath'> {
    const { entrypoint, cmd, env, stopSignal } = config;
    return {
      containerizer: 'mesos',
      oci,
      sandbox: this.options.sandboxDirectory,
      environment: imageEnvironment({ env: [...env, ...variablesFor(devices)] }),
      image: { entrypoint, cmd },
      ...stopSignalOf(stopSignal),
      healthCheck: healthCheckOf(config),
      gpus: devices.map(({ name }) => name),
      networkInfos: network.type === 'host' ? [] : network.type === 'none' ? [{ name: 'none' }] : network.networkInfos,
    };
  }

  private containerOf(containerId: string): OciContainer {
    const { runtime, runtimeDirectory, directory } = this.options;
    return { runtime, root: runtimeDirectory, id: containerId, bundle: join(directory, containerId) };
  }
}
