/** Capabilities of a container: those that its framework requests, within the limits of the operator. As in Mesos. */
import type { ContainerInfo } from '../../protocol/messages/container.js';
import type { Capability } from '../../protocol/messages/linux.js';

/**
 * Those of Docker without MKNOD, since the sandbox is visible outside: enough to install packages, change users (sudo
 * writes to the audit log), use ping and listen on low ports.
 */
export const DEFAULT_CAPABILITIES: readonly Capability[] = [
  'AUDIT_WRITE',
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'NET_BIND_SERVICE',
  'NET_RAW',
  'SETFCAP',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
];

/** The limits of the operator. */
export interface CapabilityLimits {
  /** What containers get without a request. */
  readonly effective: readonly Capability[];
  /** The most that a framework may request. */
  readonly bounding: readonly Capability[];
}

export interface CapabilitySets {
  readonly bounding: readonly Capability[];
  readonly effective: readonly Capability[];
  /** Whether users other than root keep them, which programs cannot expect unless the framework requests them. */
  readonly isRequested: boolean;
}

type LinuxInfo = NonNullable<ContainerInfo['linuxInfo']>;
type Requested = LinuxInfo['effectiveCapabilities'];

function namesOf(requested: Requested): Capability[] | undefined {
  return requested?.capabilities?.filter((name): name is Capability => name !== 'UNKNOWN');
}

function checkWithin(what: string, requested: readonly Capability[], allowed: readonly Capability[]): void {
  if (requested.every((name) => allowed.includes(name))) return;
  const print = (names: readonly Capability[]): string => `{ ${names.join(', ')} }`;
  throw new Error(`${what} capabilities '${print(requested)}', but only '${print(allowed)}' are allowed`);
}

/** Throws if the framework requests more than allowed, with a text for it. */
export function capabilitiesOf(info: LinuxInfo | undefined, limits: CapabilityLimits): CapabilitySets {
  if (info?.capabilityInfo !== undefined && info.effectiveCapabilities !== undefined) {
    throw new Error("Only one of 'capability_info' or 'effective_capabilities' is allowed");
  }
  const requested = namesOf(info?.capabilityInfo ?? info?.effectiveCapabilities);
  const requestedBounding = namesOf(info?.boundingCapabilities);
  if (requestedBounding !== undefined) checkWithin('Bounding', requestedBounding, limits.bounding);
  const effective = requested ?? limits.effective.filter((name) => requestedBounding?.includes(name) ?? true);
  checkWithin('Requested', effective, requestedBounding ?? limits.bounding);
  return { bounding: requestedBounding ?? effective, effective, isRequested: requested !== undefined };
}
