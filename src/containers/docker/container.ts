/**
 * A container of the Docker Engine, from its creation to its end. It survives this process and the engine: it is found
 * again by its name, and its exit status is kept by the engine until it is removed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { nextBackoffMs } from '../../base/backoff.js';
import { timerMs } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';
import type { Excess } from '../cgroups/cgroup-files.js';
import { readProcess } from '../processes/proc.js';
import type { OutputFiles } from '../sandbox/sandbox.js';
import type { User } from '../launch/users.js';
import type { NetworkInfos } from '../../protocol/messages/container.js';
import type { CreateBody } from './create-body.js';
import type { DockerEngine } from './engine.js';
import { ContainerLimits, type Limits } from './limits.js';
import { OutputCopy, type OutputStart, startOfOutput } from './output.js';

/** The part of the response of `GET /containers/…/json` that is used. */
interface Inspection {
  readonly Id: string;
  readonly State: {
    readonly Status: string;
    readonly Running: boolean;
    readonly Pid: number;
    readonly ExitCode: number;
    readonly OOMKilled: boolean;
    readonly Error?: string;
  };
  readonly Config: { readonly Labels?: Readonly<Record<string, string>> | null; readonly StopSignal?: string };
  readonly HostConfig: Limits & { readonly NetworkMode: string };
  readonly NetworkSettings: {
    /** By port of the container, as `80/tcp`; null: not published. */
    readonly Ports?: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>>;
    readonly Networks?: Readonly<Record<string, { readonly IPAddress?: string; readonly GlobalIPv6Address?: string }>>;
  };
}

/** How a container has ended. */
export interface DockerEnd {
  /** The wait status; -1 if unknown. */
  readonly status: number;
  /** Not null: the kernel killed it because of its memory limit. */
  readonly excess: Excess | null;
}

export interface DockerContainerOptions {
  readonly engine: DockerEngine;
  readonly name: string;
  /** The files for its output, and their owner. */
  readonly output: OutputFiles;
  readonly user: User | null;
}

const OUTPUT_LABEL = 'mete.output-start';
const DEFAULT_STOP_SIGNAL = 'SIGTERM';
const RETRY_MS = 100;
const MAX_RETRY_MS = 5000;

function isCode(error: unknown, code: string): boolean {
  return error instanceof MeteError && error.code === code;
}

function startOf({ Config: { Labels } }: Inspection): OutputStart {
  const [stdout = 0, stderr = 0] = (Labels?.[OUTPUT_LABEL] ?? '').split(',').map(Number);
  return { stdout, stderr };
}

export class DockerContainer {
  /** Never rejects. Resolves when all output is in the files; stays pending after `release`. */
  readonly ended: Promise<DockerEnd>;
  readonly pid: number;
  readonly startTicks: number;
  readonly limits: ContainerLimits;

  private constructor(
    private readonly options: DockerContainerOptions,
    private readonly inspection: Inspection,
    private readonly released: AbortController,
    output: OutputCopy,
    copied: Promise<void>,
  ) {
    this.pid = inspection.State.Pid;
    this.startTicks = this.pid === 0 ? 0 : (readProcess(this.pid)?.startTicks ?? 0);
    this.limits = new ContainerLimits(options.engine, options.name, inspection.HostConfig);
    this.ended = this.follow(output, copied);
  }

  /** Creates a container and starts it. One that has this name already is taken over. Rejects with MeteError. */
  static async start(options: DockerContainerOptions, body: CreateBody): Promise<DockerContainer> {
    const { engine, name, output, user } = options;
    const { stdout, stderr } = startOfOutput(output, user);
    const labelled = { ...body, Labels: { ...body.Labels, [OUTPUT_LABEL]: `${stdout},${stderr}` } };
    try {
      await engine.json({ method: 'POST', path: '/containers/create', query: { name }, body: labelled });
    } catch (error) {
      if (!isCode(error, 'ALREADY_EXISTS')) throw error;
    }
    const container = await DockerContainer.find(options);
    if (container !== null) return container;
    throw new MeteError('NOT_AVAILABLE', {
      field: 'container',
      value: name,
      reason: 'it was removed before it started',
      hint: 'start the task again',
    });
  }

  /** The container of this name, started if it was only created; null: there is none. Rejects with MeteError. */
  static async find(options: DockerContainerOptions): Promise<DockerContainer | null> {
    const { engine, name, user } = options;
    const inspect = { path: `/containers/${name}/json` };
    const found = await engine.jsonIfFound<Inspection>(inspect);
    if (found === null) return null;
    const released = new AbortController();
    const { signal } = released;
    const output = new OutputCopy({ engine, name, signal, paths: options.output, user, start: startOf(found) });
    try {
      if (found.State.Status !== 'created') {
        return new DockerContainer(options, found, released, output, output.catchUp());
      }
      const query = { stream: true, stdout: true, stderr: true };
      const attach = { method: 'POST', path: `/containers/${name}/attach`, query, signal } as const;
      const copied = output.copy(await engine.upgrade(attach));
      await engine.json({ method: 'POST', path: `/containers/${name}/start` });
      return new DockerContainer(options, await engine.json<Inspection>(inspect), released, output, copied);
    } catch (error) {
      output.close();
      await removeContainer(engine, name).catch(() => undefined);
      throw error;
    }
  }

  /** The addresses of its networks; empty if it uses the network of the agent. */
  get networkInfos(): NetworkInfos {
    if (this.inspection.HostConfig.NetworkMode === 'none') return [{ name: 'none' }];
    const { Networks = {}, Ports = {} } = this.inspection.NetworkSettings;
    const portMappings = Object.entries(Ports).flatMap(([port, published]) => {
      const [containerPort, protocol = 'tcp'] = port.split('/');
      // One for IPv4 and one for IPv6.
      const hostPorts = new Set((published ?? []).map(({ HostPort }) => Number(HostPort)));
      return [...hostPorts].map((hostPort) => ({ hostPort, containerPort: Number(containerPort), protocol }));
    });
    return Object.entries(Networks).flatMap(([name, { IPAddress = '', GlobalIPv6Address = '' }]) => {
      const ipAddresses = [
        ...(IPAddress === '' ? [] : [{ protocol: 'IPv4' as const, ipAddress: IPAddress }]),
        ...(GlobalIPv6Address === '' ? [] : [{ protocol: 'IPv6' as const, ipAddress: GlobalIPv6Address }]),
      ];
      const ports = portMappings.length === 0 ? {} : { portMappings };
      return ipAddresses.length === 0 ? [] : [{ name, ipAddresses, ...ports }];
    });
  }

  /** Asks the main process to end, with the stop signal of the image. Never rejects. */
  async stop(): Promise<void> {
    await this.signal(this.inspection.Config.StopSignal || DEFAULT_STOP_SIGNAL);
  }

  /** Sends a signal to the main process. Never rejects: it may have ended. */
  async signal(signal: string): Promise<void> {
    const { engine, name } = this.options;
    await engine.json({ method: 'POST', path: `/containers/${name}/kill`, query: { signal } }).catch(() => undefined);
  }

  /** Lets the container outlive this process. */
  release(): void {
    this.released.abort();
  }

  /** Also survives restarts of the engine, during which a container may keep running. */
  private async follow(output: OutputCopy, copied: Promise<void>): Promise<DockerEnd> {
    let copying = copied;
    for (let pauseMs = RETRY_MS, isFirst = true; ; pauseMs = nextBackoffMs(pauseMs, MAX_RETRY_MS), isFirst = false) {
      const end = await this.waitForEnd();
      await copying;
      if (this.released.signal.aborted) {
        output.close();
        return new Promise(() => undefined);
      }
      if (end !== null) {
        if (!isFirst) await output.catchUp();
        output.close();
        return end;
      }
      await sleep(timerMs(pauseMs));
      copying = output.catchUp();
    }
  }

  /** Null: the connection to the engine was lost. */
  private async waitForEnd(): Promise<DockerEnd | null> {
    const { engine, name } = this.options;
    try {
      const { signal } = this.released;
      const path = `/containers/${name}/wait`;
      const { StatusCode } = await engine.json<{ StatusCode: number }>({ method: 'POST', path, signal });
      return endOf(StatusCode, await engine.json<Inspection>({ path: `/containers/${name}/json` }));
    } catch (error) {
      return isCode(error, 'NOT_FOUND') ? { status: -1, excess: null } : null;
    }
  }
}

/**
 * The engine reports signals as a shell does, so the status is an exit code in any case. The container may run again by
 * now (`docker restart`): its state then says nothing about this end.
 */
function endOf(exitCode: number, { State: { Running, OOMKilled }, HostConfig: { Memory = 0 } }: Inspection): DockerEnd {
  // The engine does not tell the peak usage.
  const excess = OOMKilled && !Running ? { limitBytes: Memory, mostBytes: Memory } : null;
  return { status: (exitCode & 0xff) << 8, excess };
}

/** Kills and removes a container with its anonymous volumes; one that does not exist is ignored. */
export async function removeContainer(engine: DockerEngine, name: string): Promise<void> {
  await engine.jsonIfFound({ method: 'DELETE', path: `/containers/${name}`, query: { force: true, v: true } });
}
