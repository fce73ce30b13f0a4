/**
 * Notes the owner of a framework beside its sandboxes. Sandboxes outlive the agent's memory of their framework, as
 * after a restart, and their owner must still be able to read them.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeParents } from '../../containers/sandbox/sandbox.js';
import type { ViewedFramework } from '../../authorizer/viewing.js';
import { namesIn } from '../../platform/system/files.js';
import { withRunsJobs } from '../../protocol/legacy-text.js';
import type { LaunchExecutor } from '../core/events.js';
import type { AgentState } from '../core/state.js';

/** In the directory of the framework, to which only the agent can write. */
export const OWNER_FILE = 'owner.json';

/** Writes the note with the first sandbox of a framework. Without a note, only operators can read later. */
export function noteOwner({ frameworkInfo, directory }: LaunchExecutor, workDir: string): void {
  const { name, user, principal, runsJobs } = frameworkInfo;
  // From `executors/ID/runs/CONTAINER`.
  const place = join(directory, '../../../..');
  if (existsSync(join(place, OWNER_FILE))) return;
  try {
    makeParents(workDir, place);
    writeFileSync(join(place, OWNER_FILE), JSON.stringify({ name, user, principal, runsJobs }), { mode: 0o600 });
  } catch {
    // The launch reports a disk that is full.
  }
}

/** The directories of the agent's id, and then of its former ids. */
export function agentDirectories({ info }: AgentState, workDir: string): string[] {
  const root = join(workDir, 'slaves');
  const ids: string[] = info.id === undefined ? [] : [info.id];
  ids.push(...namesIn(root).filter((name) => name !== info.id && name !== 'latest'));
  return ids.map((id) => join(root, id));
}

/** Undefined if there is no readable note. */
export function notedOwner(state: AgentState, workDir: string, frameworkId: string): ViewedFramework | undefined {
  for (const directory of agentDirectories(state, workDir)) {
    try {
      const text = readFileSync(join(directory, 'frameworks', frameworkId, OWNER_FILE), 'utf8');
      const owner = JSON.parse(text) as ViewedFramework & { readonly name: string };
      return withRunsJobs(owner, owner.name);
    } catch {
      continue;
    }
  }
  return undefined;
}
