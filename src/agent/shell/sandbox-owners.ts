/**
 * Notes the owner of a framework beside its sandboxes. Sandboxes outlive the agent's memory of their framework, as
 * after a restart, and their owner must still be able to read them.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { makeParents } from '../../containers/sandbox/sandbox.js';
import type { ViewedFramework } from '../../authorizer/viewing.js';
import { namesIn } from '../../platform/system/files.js';
import { withRunsJobs } from '../../protocol/stored/migrations/runs-jobs.js';
import type { LaunchExecutor } from '../core/events.js';
import type { AgentState } from '../core/state.js';
import { roleOf } from './visible-state.js';

/** In the directory of the framework, to which only the agent can write. */
export const OWNER_FILE = 'owner.json';

interface Note extends ViewedFramework {
  readonly name: string;
  /** Of a framework of jobs: the roles of all its sandboxes. Absent: unknown, as in the note of an older agent. */
  readonly sandboxRoles?: readonly string[] | undefined;
}

function noteIn(place: string): Note | undefined {
  return orElse(() => JSON.parse(readFileSync(join(place, OWNER_FILE), 'utf8')) as Note, undefined);
}

/**
 * Writes the note with the first sandbox of a framework, and with the first of each further role of jobs. Without a
 * note, only operators can read later.
 */
export function noteOwner({ frameworkInfo, executorInfo, directory }: LaunchExecutor, workDir: string): void {
  const { name, user, principal, runsJobs } = frameworkInfo;
  const role = roleOf({ info: executorInfo }) ?? '*';
  // From `executors/ID/runs/CONTAINER`.
  const place = join(directory, '../../../..');
  const known = existsSync(join(place, OWNER_FILE)) ? noteIn(place)?.sandboxRoles : [];
  if (known === undefined || known.includes(role)) return;

  const sandboxRoles = runsJobs === true ? [...known, role] : undefined;
  try {
    makeParents(workDir, place);
    writeFileSync(join(place, OWNER_FILE), JSON.stringify({ name, user, principal, runsJobs, sandboxRoles }), {
      mode: 0o600,
    });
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

function notesOf(state: AgentState, workDir: string, frameworkId: string): Note[] {
  return agentDirectories(state, workDir).flatMap(
    (directory) => noteIn(join(directory, 'frameworks', frameworkId)) ?? [],
  );
}

/** Undefined if there is no readable note. */
export function notedOwner(state: AgentState, workDir: string, frameworkId: string): ViewedFramework | undefined {
  const [note] = notesOf(state, workDir, frameworkId);
  return note && withRunsJobs(note, note.name);
}

/** The roles of the sandboxes of a framework of jobs; undefined unless all are known. */
export function notedRoles(state: AgentState, workDir: string, frameworkId: string): string[] | undefined {
  const lists = notesOf(state, workDir, frameworkId).map(({ sandboxRoles }) => sandboxRoles);
  return lists.length === 0 || lists.includes(undefined) ? undefined : lists.flatMap((roles) => roles ?? []);
}
