/**
 * Starts the command of a task in a container of the Docker Engine. The first process is the container itself; others,
 * the checks, run in it. A container survives the command host: the next host finds it by its name.
 */
import { writeSync } from 'node:fs';
import { MeteError } from '../../base/errors.js';
import { programOf } from '../launch/command.js';
import { CONTAINER_VARIABLE, TASK_VARIABLE } from '../processes/members.js';
import { closeOutput, openOutput } from '../sandbox/sandbox.js';
import type { User } from '../launch/users.js';
import { DockerContainer } from './container.js';
import type { DockerSetup } from './setup.js';
import { DockerEngine } from './engine.js';
import { type DockerExec, startExec } from './exec.js';
import { FrameReader } from './frames.js';
import { CHECK_SUFFIX, type Launch, type LaunchedProcess, type Launcher } from '../launch/launcher.js';

/** Variables of the launch that containers get; the others are about the machine of the agent. */
const GIVEN = ['MESOS_TASK_ID', 'MESOS_ALLOCATION_ROLE', CONTAINER_VARIABLE, TASK_VARIABLE] as const;

function environmentOf({ environment }: Launch): string[] {
  return GIVEN.flatMap((name) => (environment[name] === undefined ? [] : [`${name}=${environment[name]}`]));
}

function processOf(id: string, container: DockerContainer): LaunchedProcess {
  const ended = container.ended.then(({ status }) => status);
  return {
    id,
    pid: container.pid,
    startTicks: container.startTicks,
    networkInfos: container.networkInfos,
    ended,
    gone: ended.then(() => undefined),
    exceeded: async () => (await container.ended).excess,
    signal: (name) => void (name === 'SIGTERM' ? container.stop() : container.signal(String(name))),
    destroy: async () => {
      await container.signal('SIGKILL');
      await ended;
    },
    // The agent removes the container.
    acknowledge: () => undefined,
  };
}

/** Appends the output of a check to a file. */
async function collect({ socket }: DockerExec, path: string, user: User | null): Promise<void> {
  const reader = new FrameReader();
  const output = openOutput({ stdout: path }, user);
  try {
    for await (const chunk of socket) {
      for (const { data } of reader.read(chunk as Buffer)) {
        if (output.stdout !== 'ignore') writeSync(output.stdout, data);
      }
    }
  } catch {
    // The connection to the engine was lost.
  } finally {
    closeOutput(output);
  }
}

export class DockerLauncher implements Launcher {
  readonly findsByStart = true;
  private readonly engine: DockerEngine;

  constructor(private readonly setup: DockerSetup) {
    this.engine = new DockerEngine(setup.socket);
  }

  processes(): readonly LaunchedProcess[] {
    return [];
  }

  start(launch: Launch): Promise<LaunchedProcess> {
    return launch.id.includes(CHECK_SUFFIX) ? this.startCheck(launch) : this.startContainer(launch);
  }

  close(): void {
    // Every call has a connection of its own.
  }

  private async startContainer(launch: Launch): Promise<LaunchedProcess> {
    const {
      engine,
      setup: { name, body },
    } = this;
    const { id, stdout, stderr, user } = launch;
    const options = { engine, name, output: { stdout, stderr }, user };
    if (body !== null) {
      const variables = [...environmentOf(launch), ...body.Env];
      return processOf(id, await DockerContainer.start(options, { ...body, Env: variables }));
    }
    const container = await DockerContainer.find(options);
    if (container !== null) return processOf(id, container);
    throw new MeteError('NOT_AVAILABLE', {
      field: 'container',
      value: name,
      reason: 'the Docker Engine does not have it any more',
      hint: 'start the task again',
    });
  }

  /** The output of checks is not in `stderr`, whose size helps to find the position in the output of the container. */
  private async startCheck({ id, command, directory, user }: Launch): Promise<LaunchedProcess> {
    const {
      program,
      argv: [, ...args],
    } = programOf(command);
    const exec = await startExec(this.engine, { container: this.setup.name, command: [program, ...args] });
    const ended = collect(exec, `${directory}/checks`, user).then(() => exec.status());
    return {
      id,
      pid: 0,
      startTicks: 0,
      ended,
      gone: ended.then(() => undefined),
      signal: () => undefined,
      destroy: async () => {
        await exec.kill().catch(() => undefined);
        await ended;
      },
      acknowledge: () => undefined,
    };
  }
}
