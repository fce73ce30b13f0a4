/** Linux security settings of containers: Mesos' v1 messages of the same names. */
import { integer, list, object, oneOf, optional, text, flag } from '../schema/schema.js';

/** In the order of the kernel: the number of a capability is its index. */
export const CAPABILITIES = [
  'CHOWN',
  'DAC_OVERRIDE',
  'DAC_READ_SEARCH',
  'FOWNER',
  'FSETID',
  'KILL',
  'SETGID',
  'SETUID',
  'SETPCAP',
  'LINUX_IMMUTABLE',
  'NET_BIND_SERVICE',
  'NET_BROADCAST',
  'NET_ADMIN',
  'NET_RAW',
  'IPC_LOCK',
  'IPC_OWNER',
  'SYS_MODULE',
  'SYS_RAWIO',
  'SYS_CHROOT',
  'SYS_PTRACE',
  'SYS_PACCT',
  'SYS_ADMIN',
  'SYS_BOOT',
  'SYS_NICE',
  'SYS_RESOURCE',
  'SYS_TIME',
  'SYS_TTY_CONFIG',
  'MKNOD',
  'LEASE',
  'AUDIT_WRITE',
  'AUDIT_CONTROL',
  'SETFCAP',
  'MAC_OVERRIDE',
  'MAC_ADMIN',
  'SYSLOG',
  'WAKE_ALARM',
  'BLOCK_SUSPEND',
  'AUDIT_READ',
  'PERFMON',
  'BPF',
  'CHECKPOINT_RESTORE',
] as const;
export type Capability = (typeof CAPABILITIES)[number];

/** In the order of Mesos' numbers, from 1. */
export const RLIMITS = [
  'RLMT_AS',
  'RLMT_CORE',
  'RLMT_CPU',
  'RLMT_DATA',
  'RLMT_FSIZE',
  'RLMT_LOCKS',
  'RLMT_MEMLOCK',
  'RLMT_MSGQUEUE',
  'RLMT_NICE',
  'RLMT_NOFILE',
  'RLMT_NPROC',
  'RLMT_RSS',
  'RLMT_RTPRIO',
  'RLMT_RTTIME',
  'RLMT_SIGPENDING',
  'RLMT_STACK',
] as const;

export const capabilityInfo = object(
  { capabilities: optional(list(oneOf(['UNKNOWN', ...CAPABILITIES], 'Name without CAP_.'), 'Capabilities.')) },
  'Linux capabilities.',
);

/** Fields of LinuxInfo. */
export const linuxSecurity = {
  capabilityInfo: optional(capabilityInfo),
  effectiveCapabilities: optional(capabilityInfo),
  boundingCapabilities: optional(capabilityInfo),
  seccomp: optional(
    object(
      {
        profileName: optional(text('Profile in the directory of the agent.')),
        unconfined: optional(flag('Run without a seccomp profile.')),
      },
      'Filter of system calls.',
    ),
  ),
  ipcMode: optional(oneOf(['UNKNOWN', 'PRIVATE', 'SHARE_PARENT'], 'IPC namespace and /dev/shm.')),
  shmSize: optional(integer('Size of /dev/shm in MB.')),
};

export const rlimitInfo = object(
  {
    rlimits: optional(
      list(
        object(
          {
            type: optional(oneOf(['UNKNOWN', ...RLIMITS], 'Limited resource; see getrlimit(2).')),
            hard: optional(integer('Hard limit; unlimited without both.', { clamped: true })),
            soft: optional(integer('Soft limit.', { clamped: true })),
          },
          'A limit.',
        ),
        'Limits.',
      ),
    ),
  },
  'Resource limits of processes.',
);
