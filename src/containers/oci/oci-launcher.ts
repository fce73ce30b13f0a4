/**
 * Starts processes in the container of an OCI runtime: first the one that creates the container, whose id is the
 * container's, then checks beside it. With the native launcher no process of the runtime stays while the container
 * runs.
 */
import { readFileSync } from 'node:fs';
import { MeteError } from '../../base/errors.js';
import { withExitCode } from '../../base/start-error.js';
import { START_EXIT_CODES } from '../../protocol/messages/command-exit.js';
import { programOf } from '../launch/command.js';
import { TASK_VARIABLE } from '../processes/members.js';
import { readSpec, writeSpec } from './bundle.js';
import { withImageVolumes } from './overlay.js';
import { execCall, lastError, pidFileOf, RUNTIME_SLOTS, runCall, startErrorIn } from './runtime.js';
import type { OciSetup } from './setup.js';
import { type OciSpec, withProcess } from './spec.js';
import { parseOpenFileLimits } from '../launch/open-files.js';
import { sendStopSignal } from '../launch/first-process.js';
import type { Launch, LaunchedProcess, Launcher } from '../launch/launcher.js';

const OPEN_FILES = 'RLIMIT_NOFILE';

export class OciLauncher implements Launcher {
  constructor(
    private readonly setup: OciSetup,
    private readonly inner: Launcher,
  ) {}

  processes(): readonly LaunchedProcess[] {
    return this.inner.processes();
  }

  close(): void {
    this.inner.close();
  }

  async start(launch: Launch): Promise<LaunchedProcess> {
    const { oci } = this.setup;
    const known = this.inner.processes().find(({ id }) => id === launch.id);
    if (known !== undefined) return launch.id === oci.id ? this.ofContainer(known) : known;
    if (launch.id !== oci.id) return this.execute(launch);
    try {
      return await RUNTIME_SLOTS.run(() => this.create(launch));
    } catch (cause) {
      throw failure(launch, lastError(oci), cause);
    }
  }

  private async create(launch: Launch): Promise<LaunchedProcess> {
    const {
      setup: { oci, overlay, imageVolumes },
      inner,
    } = this;
    const environment = this.markedEnvironment(launch);
    const spec = withProcess(readSpec(oci.bundle), programOf(launch.command).argv, environment);
    writeSpec(oci.bundle, withOpenFiles(spec, launch.openFiles ?? null));
    const inBackground = inner.followsPidFiles === true;
    const { id, stdin, stdout, stderr } = launch;
    const started = await inner.start({
      ...withImageVolumes(runCall(oci, inBackground, marksOf(environment)), imageVolumes),
      ...(inBackground ? { pidFile: pidFileOf(oci) } : {}),
      id,
      stdin,
      stdout,
      stderr,
      overlay,
    });
    return this.ofContainer(started);
  }

  /** The first process of the container, with a stop signal that works there. */
  private ofContainer(first: LaunchedProcess): LaunchedProcess {
    const { healthCheck, imageDigest, networkInfos, realTimeStopSignal, stopSignal = realTimeStopSignal } = this.setup;
    return {
      ...first,
      id: first.id,
      networkInfos,
      healthCheck,
      imageDigest,
      signal: (name, target = 'members') => {
        if (name !== 'SIGTERM') first.signal(name, target);
        else if (stopSignal === undefined) sendStopSignal(first, name, target);
        else sendStopSignal(first, stopSignal, 'process');
      },
      missingOutput: () => first.missingOutput?.() ?? 0,
      destroy: () => first.destroy(),
      acknowledge: () => first.acknowledge(),
    };
  }

  /** Runs a process beside the first one. */
  private async execute(launch: Launch): Promise<LaunchedProcess> {
    const { oci } = this.setup;
    const { id, stdout, stderr } = launch;
    const environment = this.markedEnvironment(launch);
    const { process } = withProcess(readSpec(oci.bundle), programOf(launch.command).argv, environment);
    const name = `process-${id.slice(oci.id.length + 1)}`;
    const { child, log, clear } = execCall(oci, name, process, marksOf(environment));
    try {
      const started = await this.inner.start({ ...child, id, stdout, stderr });
      void started.ended.then(clear);
      return started;
    } catch (cause) {
      const reason = lastError(oci, log);
      clear();
      throw failure(launch, reason, cause);
    }
  }

  /** The variable by which launchers find the members of a process. */
  private markedEnvironment({ id, environment }: Launch): Readonly<Record<string, string>> {
    return { ...environment, [TASK_VARIABLE]: environment[TASK_VARIABLE] ?? id };
  }
}

/** Sets the soft limit of open files, which runtimes raise for themselves, unless the framework has set one. */
function withOpenFiles(spec: OciSpec, soft: number | null): OciSpec {
  const { process } = spec;
  const own = parseOpenFileLimits(readFileSync('/proc/self/limits', 'latin1'));
  if (soft === null || own === null || process.rlimits.some(({ type }) => type === OPEN_FILES)) return spec;
  const hard = Math.min(own.hard, Number.MAX_SAFE_INTEGER);
  return { ...spec, process: { ...process, rlimits: [...process.rlimits, { type: OPEN_FILES, soft, hard }] } };
}

function marksOf({ [TASK_VARIABLE]: mark = '' }: Readonly<Record<string, string>>): Record<string, string> {
  return { [TASK_VARIABLE]: mark };
}

/** `reason` is that of the runtime; '': it was not started. */
function failure(launch: Launch, reason: string, cause: unknown): unknown {
  if (reason === '') return cause;

  const code = startErrorIn(reason);
  const error = new MeteError('NOT_AVAILABLE', {
    field: 'command',
    value: programOf(launch.command).program,
    reason: `the container cannot be started: ${reason}${code === null ? '' : ` (${code})`}`,
    hint: "check that the image contains this program; also check the container's volumes and devices",
    cause,
  });
  return withExitCode(error, code === null ? undefined : START_EXIT_CODES[code]);
}
