/**
 * Masters and agents inside a program: what `mete master` and `mete agent` run, with the same settings. The program's
 * signals, exit code, environment variables and standard streams are not used. The services are loaded on demand.
 */
import type { AgentService, MasterService, StartAgentOptions, StartMasterOptions } from './service-types.js';

/**
 * Starts a master in this process; it listens when the promise resolves. Throws MeteError: INVALID_ARGUMENT for a
 * setting, ADDRESS_IN_USE, and errors of the registry.
 */
export async function startMaster(options: StartMasterOptions = {}): Promise<MasterService> {
  const { openMaster } = await import('./open-services.js');
  return openMaster(options);
}

/**
 * Starts an agent in this process; it listens when the promise resolves. Tasks are processes of their own. Throws
 * MeteError: INVALID_ARGUMENT for a setting, ADDRESS_IN_USE, ALREADY_EXISTS if another agent uses the work directory.
 */
export async function startAgent(options: StartAgentOptions = {}): Promise<AgentService> {
  const { openAgent } = await import('./open-services.js');
  return openAgent(options);
}
