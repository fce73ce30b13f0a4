/**
 * Enforces the rule of project-files.ts in one thread, and keeps its faults until they fail a call. Several bundles have
 * this file, so the guard is global. The threads and forks of a call pass their faults on through a file.
 */
import fs from 'node:fs';
import { MeteError } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { askCaller } from './ask-caller.js';
import { type Caller, ProjectFiles } from './project-files.js';
import { hookProject } from './project-hooks.js';
import type { Project } from './project-wire.js';
import { withRealPaths } from './real-paths.js';
import type { ThreadSettings } from './sent-code.js';

/** How the thread of a call, or a driver, takes part. */
export interface GuardOwner {
  /** Whether the code that runs now is the user's; default: all is. */
  readonly applies?: () => boolean;
  /** Called at once for a fault in this thread, which `takeFault` then has. */
  readonly onFault?: () => void;
  /** Answers in place of a caller on another machine. */
  readonly ask?: Caller['ask'];
}

const GUARD = Symbol.for('mete.projectGuard');
const globals = globalThis as { [GUARD]?: ProjectGuard };
/** The function without the hooks, which each call would pay for. */
const { existsSync } = fs;

class ProjectGuard implements Caller {
  readonly files: ProjectFiles;
  private project: Project | undefined;
  private fault: string | null = null;
  /** Whether code may start threads or forks that have the hooks. */
  hasOthers = false;

  constructor(
    private readonly settings: ThreadSettings,
    private readonly owner: GuardOwner | undefined,
  ) {
    this.files = new ProjectFiles(settings, this, owner !== undefined);
    hookProject(this.files, settings.sandbox, owner?.applies ?? (() => true));
  }

  add(project: Project): void {
    this.project = project;
    withRealPaths(() => this.files.places.add(project));
  }

  readonly ask: Caller['ask'] = (question) => {
    const { project, owner } = this;
    if (project === undefined) return null;
    return project.address === undefined ? (owner?.ask?.(question) ?? null) : askCaller(project.address, question);
  };

  fail(reason: string): void {
    if (this.owner === undefined) return fs.appendFileSync(this.settings.faultsFile, `${JSON.stringify(reason)}\n`);

    this.fault ??= reason;
    this.owner.onFault?.();
  }

  takeFault(): string | null {
    const { fault, settings } = this;
    this.fault = null;
    if (this.files.claimed.size > 0) this.files.claimed.clear();
    if (fault !== null || !this.hasOthers || !existsSync(settings.faultsFile)) return fault;

    return withRealPaths(() => {
      const [first = ''] = fs.readFileSync(settings.faultsFile, 'utf8').split('\n');
      fs.rmSync(settings.faultsFile);
      return orElse(() => JSON.parse(first) as string, 'its code needs a file that was not sent');
    });
  }
}

/** Installs the guard of this thread, unless it has one. All bundles of an executor have the same places. */
export function guardProject(settings: ThreadSettings, owner?: GuardOwner): ProjectGuard {
  const guard = (globals[GUARD] ??= new ProjectGuard(settings, owner));
  if (settings.project !== undefined) guard.add(settings.project);
  return guard;
}

/** The reason for which the running call must fail; null if there is none. What the thread has loaded is then suspect. */
export function takeFault(): string | null {
  return globals[GUARD]?.takeFault() ?? null;
}

/** The caller may have changed its files before the next calls. */
export function forgetAnswers(): void {
  globals[GUARD]?.files.forget();
}

/** The error for a fault of a module, or of the call with this name. */
export function faultError(reason: string, call?: string): MeteError {
  const option = call === undefined ? '--file before the module' : 'the option "files"';
  const hint = `send it with ${option}, or name it in .meteignore to do without it or use the agent's`;
  return new MeteError('FILE_NOT_SENT', { field: call === undefined ? 'piece' : 'call', value: call, reason, hint });
}
