/** Starts the services of `mete master` and `mete agent` for a program. */
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { makeTemporaryDirectory } from '../../platform/system/temporary-directory.js';
import { modulePath, packageFolder } from '../../base/package-folder.js';
import { hidePasswords } from '../../base/url-passwords.js';
import { startAgentProcess } from '../../daemon/agent.js';
import { startMasterProcess } from '../../daemon/master.js';
import { type Daemon, urlOf } from '../../daemon/lifecycle.js';
import { AGENT_SETTINGS } from '../../daemon/settings/agent-settings.js';
import { LOG_LEVELS } from '../../daemon/settings/common-settings.js';
import { readSettings } from '../../daemon/settings/given-settings.js';
import { MASTER_SETTINGS } from '../../daemon/settings/master-settings.js';
import type { OperatorEvent } from '../../protocol/messages/operator.js';
import { createLogger, type Logger, type LogOptions, shownFields } from '../../platform/telemetry/logger.js';
import { engineOfProgram } from '../engine-of-program.js';
import type {
  AgentService,
  MasterService,
  RunningService,
  StartAgentOptions,
  StartMasterOptions,
} from './service-types.js';

const LOOPBACK = '127.0.0.1';
/** Agents of a program are few, so they need no random delay before they register. */
const BACKOFF_MS = 20;
const NO_RECOVERY_MS = 1000;

/** Writes to the log of the settings, if one is wanted, and to the listener. */
function loggerOf(
  name: string,
  { onLog, logFile, logFormat }: StartMasterOptions | StartAgentOptions,
  config: LogOptions,
): Logger {
  const target = logFormat === undefined ? { write: () => true } : process.stderr;
  const written = (logFile ?? logFormat) === undefined ? null : createLogger(name, config, target);
  const least = LOG_LEVELS.indexOf(config.logLevel);
  return {
    log(level, text, fields) {
      written?.log(level, text, fields);
      if (LOG_LEVELS.indexOf(level) >= least) onLog?.(level, hidePasswords(text), fields && shownFields(fields));
    },
    close: () => written?.close(),
  };
}

/** A service that is closed once, also if it ends by itself. */
function running(
  service: Daemon,
  early: Promise<string>,
  clearUp: () => void,
): RunningService & { readonly close: () => Promise<void> } {
  let closing: Promise<void> | null = null;
  const shut = (): Promise<void> => (closing ??= service.close().finally(clearUp));
  let end!: (reason: string | null) => void;
  const ended = new Promise<string | null>((done) => (end = done));
  const byItself = service.ended === undefined ? early : Promise.race([early, service.ended]);
  void byItself.then(async (why) => {
    if (closing !== null) return;
    await shut().catch(() => undefined);
    end(typeof why === 'string' ? why : why.reason);
  });
  const close = async (): Promise<void> => {
    await shut().finally(() => end(null));
  };
  return { address: service.address, url: urlOf(service), ended, close };
}

export async function openMaster(options: StartMasterOptions): Promise<MasterService> {
  const { onLog: _onLog, onEvent, ...given } = options;
  const source = { read: () => readSettings(MASTER_SETTINGS, given, { ip: LOOPBACK }) };
  const config = source.read();
  const engine = engineOfProgram(config.engine);
  const logger = loggerOf('master', options, config);
  const listener = (event: OperatorEvent): void => {
    if (event.type !== 'SUBSCRIBED') onEvent?.(event);
  };
  let exit: (reason: string) => void = () => undefined;
  const exited = new Promise<string>((done) => (exit = done));
  try {
    const service = await startMasterProcess(config, engine, {
      logger,
      environment: {},
      exit,
      onEvent: listener,
      source,
    });
    return running(service, exited, () => logger.close());
  } catch (error) {
    logger.close();
    throw error;
  }
}

/** The command line of mete, with which agents start executors. Throws MeteError NOT_FOUND. */
function programOfPackage(): { readonly execPath: string; readonly args: readonly string[] } {
  const source = modulePath('bin/mete');
  const args = source.endsWith('.ts') ? ['--import', 'tsx', source] : [join(packageFolder(), 'dist/bin/mete.js')];
  return { execPath: process.execPath, args };
}

export async function openAgent(options: StartAgentOptions): Promise<AgentService> {
  const { onLog: _onLog, ...given } = options;
  const defaults = { ip: LOOPBACK, port: 0, registrationBackoffFactorMs: BACKOFF_MS };
  // No agent returns to a temporary directory, so the tasks end with this process, however it ends.
  const recovery = given.workDir === undefined ? { recoveryTimeoutMs: NO_RECOVERY_MS } : {};
  const source = { read: () => readSettings(AGENT_SETTINGS, given, { ...defaults, ...recovery }) };
  const config = source.read();
  const self = programOfPackage();
  const workDir = resolve(config.workDir ?? makeTemporaryDirectory('mete-agent-'));
  const logger = loggerOf('agent', options, config);
  const clearUp = (): void => {
    logger.close();
    if (config.workDir === undefined) rmSync(workDir, { recursive: true, force: true });
  };
  let stop: 'end' | 'leave' = 'end';
  const place = { self, logger, environment: {}, stop: () => stop, handlesSignals: false, source };
  try {
    const service = await startAgentProcess({ ...config, workDir }, place);
    const { close, ...rest } = running(service, new Promise(() => undefined), clearUp);
    return {
      ...rest,
      workDir,
      close({ keepTasks = false } = {}) {
        stop = keepTasks ? 'leave' : 'end';
        return close();
      },
    };
  } catch (error) {
    clearUp();
    throw error;
  }
}
