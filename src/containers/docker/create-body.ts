/** The body of `POST /containers/create`: the fields that are used, as the Docker Engine API names them. */

export interface BindMount {
  Type: 'bind';
  Source: string;
  Target: string;
  ReadOnly: boolean;
}

export interface HostConfig {
  /** In the form of `docker run --volume`, which has no place for colons in paths. */
  Binds: string[];
  Mounts: BindMount[];
  NetworkMode: string;
  PortBindings: Record<string, { HostPort: string; HostIp?: string }[]>;
  Privileged?: boolean;
  CpuShares?: number;
  CpuPeriod?: number;
  CpuQuota?: number;
  Memory?: number;
  MemorySwap?: number;
  MemoryReservation?: number;
  CpusetCpus?: string;
  CpusetMems?: string;
  PidsLimit?: number;
  OomScoreAdj?: number;
  ShmSize?: number;
  CapAdd?: string[];
  CapDrop?: string[];
  Devices?: { PathOnHost: string; PathInContainer: string; CgroupPermissions: string }[];
  /** Since version 1.40 of the API. */
  DeviceRequests?: { Driver: string; DeviceIDs: string[]; Capabilities: string[][] }[];
  Dns?: string[];
  DnsOptions?: string[];
  DnsSearch?: string[];
  ExtraHosts?: string[];
  GroupAdd?: string[];
  Init?: boolean;
  IpcMode?: string;
  LogConfig?: { Type: string; Config: Record<string, string> };
  PidMode?: string;
  ReadonlyRootfs?: boolean;
  Runtime?: string;
  SecurityOpt?: string[];
  Sysctls?: Record<string, string>;
  Tmpfs?: Record<string, string>;
  Ulimits?: { Name: string; Soft: number; Hard: number }[];
  UTSMode?: string;
  UsernsMode?: string;
  VolumeDriver?: string;
}

export interface Endpoint {
  Aliases?: string[];
  IPAMConfig?: { IPv4Address?: string; IPv6Address?: string };
}

export interface CreateBody {
  Image: string;
  Env: string[];
  Labels: Record<string, string>;
  /** Absent: that of the image. */
  Entrypoint?: string[];
  Cmd?: string[];
  Hostname?: string;
  Domainname?: string;
  User?: string;
  WorkingDir?: string;
  StopSignal?: string;
  ExposedPorts?: Record<string, object>;
  HostConfig: HostConfig;
  NetworkingConfig?: { EndpointsConfig: Record<string, Endpoint> };
}
