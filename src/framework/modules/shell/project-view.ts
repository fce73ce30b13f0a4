/** The caller's side of project-files.ts: which folders are its project, and what it tells agents about them. */
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { homeFolder } from '../../../base/own-user.js';
import { pinOptions } from '../../../platform/tls/pinned.js';
import { readJson } from '../../../platform/http/body.js';
import { respondJson } from '../../../platform/http/responses.js';
import type { Route } from '../../../platform/http/router.js';
import { holdsCredentials } from '../../task/shell/credentials.js';
import type { FileServer } from '../../task/shell/file-server.js';
import { isIgnored, pathBelow, pathsDownTo, rulesBehindLink, rulesIn } from '../../task/shell/ignore-rules.js';
import { kindOf } from '../worker/project-files.js';
import { statOf } from '../worker/project-places.js';
import {
  type Answer,
  digestOf,
  type FileFacts,
  identityOf,
  type Project,
  type Question,
  SETTINGS,
} from '../worker/project-wire.js';
import type { SentPackages } from '../worker/sent-code.js';

export type ProjectFacts = Omit<Project, 'address'>;

export interface ProjectView {
  answer(question: Question): Answer | null;
}

const PROJECT_PATH = '/project';
const MAX_QUESTION_BYTES = 64 * 1024;

const MAX_SETTINGS_BYTES = 64 * 1024;

/** The outermost folder with `.git` or a manifest, else the folder itself. Those that all projects share do not count. */
function projectAround(folder: string): string {
  const isShared = (one: string): boolean => [homeFolder(), tmpdir()].some((common) => pathBelow(one, common) !== null);
  const isRoot = (one: string): boolean => ['.git', 'package.json'].some((name) => existsSync(join(one, name)));
  return pathsDownTo(folder).find((one) => !isShared(one) && isRoot(one)) ?? folder;
}

export class LiveProject implements ProjectView {
  private readonly roots = new Set<string>();
  private readonly startedMs = Date.now();
  /** By path and time of change. */
  private readonly digests = new Map<string, string>();

  /** Adds the folders of a bundle and of its entry. */
  add({ placedModules, ownFiles, incomplete, linked }: SentPackages, entry: string): ProjectFacts {
    const packages = [...incomplete, ...linked.map(([folder, name]) => [folder, `node_modules/${name}`] as const)];
    const folders = new Set([process.cwd(), ...[entry, ...placedModules, ...ownFiles].map((path) => dirname(path))]);
    const all = new Set([...[...folders].map(projectAround), ...packages.map(([folder]) => folder)]);

    const roots = [...all].filter((root) => root !== dirname(root)).flatMap((root) => identityOf(root) ?? []);
    for (const { path } of roots) this.roots.add(path);
    return { roots, packages };
  }

  /** Throws the errors of the file system. */
  answer(question: Question): Answer | null {
    const paths = question.paths.map((one) => resolve(one));
    const path = paths.find((one) => existsSync(one)) ?? paths[0]!;

    // The program may have changed its working directory since it made the bundle.
    const isRelative = path === resolve(question.paths[0]!) && path !== question.paths[0];
    const near = isRelative ? projectAround(process.cwd()) : '';
    const root = pathsDownTo(path).find((one) => one !== dirname(one) && (this.roots.has(one) || one === near));
    const stats = statOf(path);
    const isFolder = stats?.isDirectory() === true;

    // A path such as `../tables` may leave the project. Agents then learn only that it exists.
    const isBeyond = isRelative && stats !== undefined && pathBelow(path, process.cwd()) === null;
    if (root === undefined && (!isBeyond || basename(path) === 'package.json')) return null;

    // What a home directory hides belongs to its machine, apart from the files of a project that is that directory.
    const inHome = `${pathBelow(homeFolder(), path) ?? ''}${isFolder || root === undefined ? '/' : ''}`;
    const isOfMachine = (root ?? homeFolder()) === homeFolder() && /^\.[^/]+\//.test(inHome);
    const rules = isOfMachine ? null : rulesBehindLink(path, isFolder, process.cwd(), [root ?? near]);
    if (rules === null) return null;

    // A shared folder around the project proves nothing, since an agent may have mounted another one in its place.
    const folder = root === undefined || root === path ? undefined : identityOf(dirname(path));
    const known = { path, folder, ageMs: Date.now() - this.startedMs, isStored: false };
    if (root === undefined) return { ...known, found: 'unlisted' };
    if (stats === undefined) return { ...known, found: 'missing' };

    const { mode, size, mtimeMs, ctimeMs } = stats;
    const facts: FileFacts = { mode, size, mtimeMs, isLink: lstatSync(path).isSymbolicLink() };
    const { use, digest } = question;

    if (isFolder && use === 'list') {
      const inner = rulesIn(path, rules);
      const entries = readdirSync(path, { withFileTypes: true })
        .filter((one) => one.name !== 'node_modules' && !isIgnored(inner, one.name, one.isDirectory()))
        .map((one) => [one.name, kindOf(one)] as const);
      return { ...known, found: { ...facts, entries } };
    }
    if (!stats.isFile()) return { ...known, found: facts };

    const isSettings = use === 'read' && SETTINGS.test(basename(path)) && size <= MAX_SETTINGS_BYTES;
    const read = (): string | undefined => (holdsCredentials(root, path) ? undefined : readFileSync(path, 'base64'));
    const content = isSettings ? orElse(read, undefined) : undefined;

    const key = `${ctimeMs} ${path}`;
    if (digest !== undefined && !this.digests.has(key)) this.digests.set(key, digestOf(path));
    return {
      ...known,
      found: { ...facts, content, hasDigest: digest !== undefined && digest === this.digests.get(key) },
    };
  }
}

export function projectRoute(view: () => ProjectView | undefined): Route {
  return {
    method: 'POST',
    path: PROJECT_PATH,
    async handle(exchange) {
      const question = (await readJson(exchange, MAX_QUESTION_BYTES)) as Question;
      respondJson(exchange, view()?.answer(question) ?? null);
    },
  };
}

/** What threads get. `server` has the `projectRoute`. */
export function projectAt(server: FileServer, facts: ProjectFacts): Project {
  const url = server.secretUrlOf(PROJECT_PATH);
  return { ...facts, address: { url, ca: pinOptions(url).ca } };
}
