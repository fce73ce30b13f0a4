/** Disk pressure: while the disk of the work directory is nearly full, the master does not offer the agent. */
import type { Effects, EventOf } from './events.js';
import { log, sendToMaster } from './send.js';
import { agentIdOf, type AgentState } from './state.js';

export function diskPressureChanged(state: AgentState, event: EventOf<'DiskPressureChanged'>, effects: Effects): void {
  const { hasPressure, freeBytes, freeInodes } = event;
  state.isDiskNearlyFull = hasPressure;
  state.hasDiskPressure = hasPressure || state.isCheckpointStalled === true;

  const fields = { directory: state.config.workDir, freeBytes, freeInodes };
  if (hasPressure) log(effects, 'warn', 'the disk is nearly full: no new tasks until there is space', fields);
  else log(effects, 'info', 'the disk has space again', fields);

  reportDiskPressure(state, effects);
}

export function checkpointStalled(state: AgentState, isStalled: boolean, effects: Effects): void {
  state.isCheckpointStalled = isStalled;
  state.hasDiskPressure = isStalled || state.isDiskNearlyFull === true;

  const fields = { directory: state.config.workDir };
  if (isStalled) log(effects, 'error', 'the disk is full: status updates wait until there is space', fields);
  else log(effects, 'info', 'the checkpoint is written again', fields);

  reportDiskPressure(state, effects);
}

/** Also follows each registration, since the pressure may have changed while the master stored that. */
export function reportDiskPressure(state: AgentState, effects: Effects): void {
  const { phase, hasDiskPressure } = state;
  if (phase !== 'RUNNING' || hasDiskPressure === undefined) return;

  sendToMaster(state, { type: 'UPDATE_AGENT', agentId: agentIdOf(state), hasDiskPressure }, effects);
}
