/** Opens the containerizers of an agent from its configuration. */
import { basename, dirname, join } from 'node:path';
import type { AgentConfiguration } from './settings/agent-settings.js';
import type { Containerizer } from '../containers/containerizer.js';
import { CniNetworks } from '../containers/cni/networks.js';
import { createMesosContainerizer } from '../containers/mesos-containerizer.js';
import { OciContainers } from '../containers/oci/oci-containerizer.js';
import { findRuntime, type OciRuntime } from '../containers/oci/runtime.js';
import { MeteError } from '../base/errors.js';
import { agentRuntimeDir } from '../agent/shell/runtime-dir.js';
import type { ImageStore } from '../containers/images/images.js';
import { openDockerContainerizer } from '../containers/docker/containerizer.js';
import type { RegistryLogin } from '../containers/docker/images.js';
import { parseReference } from '../containers/images/reference.js';
import { parseDockerConfig } from '../containers/images/registry/credentials.js';
import type { Logger } from '../platform/telemetry/logger.js';

export interface ContainerizerPlace {
  /** The absolute path of the work directory. */
  readonly workDir: string;
  /** Null: containers with images are not supported. */
  readonly images: ImageStore | null;
  readonly log: Logger['log'];
}

/** The credentials of `--docker-config` for the registry of an image. */
function loginFor(image: string, { dockerConfig }: AgentConfiguration): RegistryLogin | null {
  const reference = dockerConfig === undefined ? null : parseReference(image);
  if (reference?.kind !== 'registry') return null;
  const { host, repository } = reference;
  const found = parseDockerConfig(dockerConfig!).find(host, repository);
  if (found === null) return null;
  return { ...('username' in found ? found : { identitytoken: found.identityToken }), serveraddress: host };
}

function openDocker(config: AgentConfiguration, { workDir, log }: ContainerizerPlace): Promise<Containerizer> {
  if (config.docker !== 'docker') log('warn', '--docker is ignored: the Engine API at --docker-socket is used');
  return openDockerContainerizer({
    socket: config.dockerSocket,
    workDir,
    removeDelayMs: config.dockerRemoveDelayMs,
    killOrphans: config.dockerKillOrphans,
    sandboxDirectory: config.sandboxDirectory,
    allowPrivileged: config.allowPrivileged,
    enforcesCpus: config.cgroupsEnableCfs,
    limitsSwap: config.cgroupsLimitSwap,
    cpuset: { cpus: config.cpusetCpus, mems: config.cpusetMems },
    login: (image) => Promise.resolve(loginFor(image, config)),
    log,
  });
}

/** The runtime, or the reason why there is none. Rejects with MeteError if the operator has named one. */
export async function runtimeOf({ ociRuntime }: AgentConfiguration): Promise<OciRuntime | string> {
  try {
    return await findRuntime(ociRuntime);
  } catch (error) {
    if (ociRuntime !== undefined || !(error instanceof MeteError)) throw error;
    return `${error.reason}; ${error.hint}`;
  }
}

async function openMesos(
  config: AgentConfiguration,
  { workDir, images, log }: ContainerizerPlace,
): Promise<Containerizer> {
  const runtime = await runtimeOf(config);
  if (images === null || typeof runtime === 'string') {
    return createMesosContainerizer(null, typeof runtime === 'string' ? runtime : undefined);
  }
  const runtimeDir = agentRuntimeDir(config.runtimeDir, workDir);
  log('info', 'containers with images are supported', { runtime: runtime.program, version: runtime.version });
  const networks = new CniNetworks({
    configDirectory: config.networkCniConfigDir ?? null,
    pluginsDirectory: config.networkCniPluginsDir,
    directory: join(dirname(runtimeDir), 'networks', basename(runtimeDir)),
    warn: (text, error) => log('warn', text, { error: error.message }),
  });
  return createMesosContainerizer(
    new OciContainers({
      images,
      networks,
      runtime: runtime.program,
      runtimeDirectory: join(dirname(runtimeDir), 'containers', basename(runtimeDir)),
      workDir,
      directory: join(workDir, 'provisioner', 'containers'),
      sandboxDirectory: config.sandboxDirectory,
      cgroupsDirectory: join(config.cgroupsRoot, basename(runtimeDir)),
      capabilities: { effective: config.effectiveCapabilities, bounding: config.boundingCapabilities },
      allowsPrivileged: config.allowPrivileged,
      maxProcesses: config.containerMaxProcesses,
    }),
  );
}

/** Rejects with MeteError if a containerizer does not work on this machine. */
export async function openContainerizers(
  config: AgentConfiguration,
  place: ContainerizerPlace,
): Promise<readonly Containerizer[]> {
  const opened: Containerizer[] = [];
  for (const name of config.containerizers) {
    opened.push(name === 'docker' ? await openDocker(config, place) : await openMesos(config, place));
  }
  return opened;
}
