/** The same containers as those of an agent, with the same `config.json`, but started by `runc run` alone. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openCgroups } from '../../../src/containers/cgroups/cgroups.js';
import { CniNetworks } from '../../../src/containers/cni/networks.js';
import { readSpec, writeSpec } from '../../../src/containers/oci/bundle.js';
import { DEFAULT_CAPABILITIES } from '../../../src/containers/oci/capabilities.js';
import { OciContainers } from '../../../src/containers/oci/oci-containerizer.js';
import { findRuntime } from '../../../src/containers/oci/runtime.js';
import { withProcess } from '../../../src/containers/oci/spec.js';
import { openImageStore } from '../../../src/containers/images/store/image-store.js';
import { memoryMb } from '../command-tasks/processes.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import { hasOutput, writtenMs } from './output.js';

export interface PlainContainers {
  /** Runs a shell command to its end. Returns the time until its first output. */
  run(command: string): Promise<number>;
  /** Memory of the runtime's process beside a program that runs. */
  memoryMb(command: string): Promise<number>;
  close(): Promise<void>;
}

async function openContainers(folder: string): Promise<[OciContainers, () => Promise<void>]> {
  const images = await openImageStore({ root: join(folder, 'store'), defaultRegistry: folder });
  const { program: runtime } = await findRuntime('runc');
  const cgroupsDirectory = `mete-bench-${process.pid}`;
  const containers = new OciContainers({
    images,
    networks: new CniNetworks({
      configDirectory: null,
      pluginsDirectory: folder,
      directory: join(folder, 'networks'),
      warn: () => undefined,
    }),
    runtime,
    runtimeDirectory: join(folder, 'state'),
    workDir: folder,
    directory: join(folder, 'containers'),
    sandboxDirectory: '/mnt/mesos/sandbox',
    cgroupsDirectory,
    capabilities: { effective: DEFAULT_CAPABILITIES, bounding: DEFAULT_CAPABILITIES },
    allowsPrivileged: false,
    maxProcesses: 4096,
  });
  const close = async (): Promise<void> => {
    await images.close();
    // Runtimes leave the parent of their control groups.
    const rules = { enforcesCpus: false, limitsSwap: false };
    openCgroups({ controllers: ['cpu', 'memory'], directory: cgroupsDirectory, ...rules }).release();
  };
  return [containers, close];
}

export async function openPlain(folder: string, container: ContainerInfo): Promise<PlainContainers> {
  const [containers, close] = await openContainers(folder);
  let count = 0;
  const start = async (
    text: string,
    use: (pid: number, stdout: string, startMs: number) => Promise<number>,
  ): Promise<number> => {
    const containerId = `plain-${process.pid}-${count++}`;
    const directory = join(folder, 'sandboxes', containerId);
    mkdirSync(directory, { recursive: true });
    const { oci, overlay } = await containers.prepare(
      {
        containerId,
        container,
        directory,
        command: {},
        resources: [],
        user: null,
        resolveSecret: () => Buffer.alloc(0),
        signal: new AbortController().signal,
      },
      container,
    );
    const environment = { PATH: '/bin' };
    writeSpec(oci.bundle, withProcess(readSpec(oci.bundle), ['/bin/sh', '-c', text], environment));
    execFileSync('mount', ['-t', 'overlay', 'overlay', '-o', overlay, 'rootfs'], { cwd: oci.bundle });
    const stdout = join(directory, 'stdout');
    const output = openSync(stdout, 'w');
    try {
      const startMs = performance.timeOrigin + performance.now();
      const words = ['--root', oci.root, 'run', '--bundle', oci.bundle, oci.id];
      const child = spawn(oci.runtime, words, { stdio: ['ignore', output, 'inherit'] });
      const ended = once(child, 'exit');
      const result = await use(child.pid!, stdout, startMs);
      child.kill('SIGKILL');
      await ended;
      return result;
    } finally {
      closeSync(output);
      execFileSync('umount', ['--lazy', join(oci.bundle, 'rootfs')]);
      await containers.release(containerId);
    }
  };
  const untilOutput = async (stdout: string): Promise<void> => {
    while (!hasOutput(stdout)) await sleep(1);
  };
  return {
    run: (command) =>
      start(command, async (_pid, stdout, startMs) => {
        await untilOutput(stdout);
        return writtenMs(stdout) - startMs;
      }),
    memoryMb: (command) =>
      start(command, async (pid, stdout) => {
        await untilOutput(stdout);
        return memoryMb([pid]);
      }),
    close,
  };
}
