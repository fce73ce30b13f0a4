/** The threads and programs that code starts: they run sent copies, and threads and forks get the hooks, too. */
import programs from 'node:child_process';
import fs, { existsSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import threads, { type WorkerOptions } from 'node:worker_threads';
import { changeArguments, pathIn } from './change-arguments.js';
import { isBelow, linkPackages } from './link-trees.js';
import type { OnDemand } from './on-demand.js';
import { withRealPaths } from './real-paths.js';
import type { SentCopies } from './sent-copies.js';

const EXTENSION = /(?:\/index)?\.js$/;
/** What precedes a path in an argument or a line for a shell, and the characters that end it. */
const PATH_START = String.raw`(?<=^|[\s'"=<>]|file://)`;
const PATH_ENDS = String.raw`\s'";|&)<>`;
const CD = /\bcd\s+(?:"([^"]+)"|'([^']+)'|([^\s;&]+))/;

/** A program may have another working directory. */
function forOthers(path: string): string {
  return path.replace(/^\/proc\/self\//, `/proc/${process.pid}/`);
}

function escaped(text: string): string {
  return text.replace(/[^\w/]/g, '\\$&');
}

/** The folder that a line for a shell enters; empty if there is none. */
function enteredBy(line: string): string {
  return CD.exec(line)?.slice(1).join('') ?? '';
}

/** The program with its arguments, or the line for a shell. */
type Words = string[];

interface SpawnOptions {
  file?: string;
  args?: Words;
  cwd?: unknown;
}

class Starts {
  /** Threads and forks get flags. NODE_OPTIONS would also reach programs that may not read the file, and end them. */
  readonly flags: readonly string[];

  constructor(
    private readonly demand: OnDemand,
    private readonly copies: SentCopies,
    preload: string,
  ) {
    this.flags = [`--require=${forOthers(preload)}`, ...(preload.startsWith('/proc/') ? ['--preserve-symlinks'] : [])];
  }

  scriptOfThread(given: string | URL): string | URL {
    const path = pathIn(given);
    if (path === null) return given;

    const whole = resolve(path);
    const found = this.copies.find(whole, 'load');
    this.fetchImports([found], true);
    return found === whole ? given : found;
  }

  /** Also replaces a working directory that only the client has. */
  wordsOfProgram(given: Words, options: SpawnOptions | undefined): Words {
    const { settings } = this.demand;
    const directory = pathIn(options?.cwd);
    const hasHooks = given.includes(this.flags[0]!);

    const folders = this.partialFolders();
    const scripts = settings.usesCopies ? given.map((word) => this.withScripts(word, directory)) : given;
    const words = scripts.map((word) => this.withFolders(word, folders));
    this.fetchImports(words, hasHooks);
    if (directory === null) return words;

    const whole = resolve(directory);
    if (this.needsCopyOf(whole, given)) options!.cwd = forOthers(settings.ownFolder + whole);
    else if (folders.includes(whole) && !this.namesScript(given)) options!.cwd = this.checkedPlaceOf(whole);
    return words;
  }

  /** A program that names a sent script may work in its folder, even if that lacks other files. */
  private namesScript(words: Words): boolean {
    const stems = this.demand.index.ownFiles.map((file) => escaped(basename(file, '.js')));
    const name = new RegExp(String.raw`(?:${PATH_START}|/)(?:${stems.join('|')})(?:\.js)?(?![^${PATH_ENDS}])`);
    return words.some((word) => name.test(word));
  }

  private needsCopyOf(folder: string, words: Words): boolean {
    const { ownFolder } = this.demand.settings;
    return this.namesScript(words) && withRealPaths(() => !existsSync(folder) && existsSync(ownFolder + folder));
  }

  private withScripts(word: string, directory: string | null): string {
    const { settings, index } = this.demand;
    const folder = forOthers(settings.ownFolder);
    const path = directory === null ? '' : resolve(directory, word);
    if (index.ownFiles.includes(path)) return folder + path;

    // In a folder that the agent has, a relative name would mean its old script.
    const target = enteredBy(word);
    const base = resolve(directory ?? '', target);
    const isReal = base !== process.cwd() && withRealPaths(() => existsSync(base));

    let text = word;
    for (const file of index.ownFiles) {
      const stem = file.replace(/\.js$/, '');
      if (!text.includes(basename(stem))) continue;

      const near = isReal ? String.raw`|(?:\./)?${escaped(relative(base, file))}` : '';
      const whole = `${PATH_START}(?:${escaped(file)}|${escaped(stem)}${near})(?![^${PATH_ENDS}])`;
      text = text.replace(new RegExp(whole, 'g'), (found) => folder + (found === stem ? stem : file));
    }

    const entersCopy = !isReal && target.startsWith('/') && this.needsCopyOf(base, [word]);
    return entersCopy ? text.replace(CD, (command) => command.replace(target, () => folder + target)) : text;
  }

  /** Checks and replaces each of these partial folders that is named by itself, or for a pattern in it. */
  private withFolders(word: string, folders: readonly string[]): string {
    let text = word;
    for (const folder of folders) {
      if (!text.includes(folder) || (folder === enteredBy(word) && this.namesScript([word]))) continue;

      const whole = String.raw`${PATH_START}${escaped(folder)}(?=/?(?![^${PATH_ENDS}])|['"]?/[^/${PATH_ENDS}]*[*?])`;
      text = text.replace(new RegExp(whole, 'g'), () => this.checkedPlaceOf(folder));
    }
    return text;
  }

  /**
   * The folders of sent scripts that may have more files for the caller, by the paths that code knows: the originals
   * that the agent lacks, and their places among the sent files. The working directory is known to have only those.
   */
  private partialFolders(): string[] {
    const { settings, index } = this.demand;
    const originals = [...new Set(index.ownFiles.map((file) => dirname(file)))];
    const missing = withRealPaths(() => originals.filter((folder) => settings.usesCopies && !existsSync(folder)));

    const placed = settings.folders.filter(([here]) => here !== settings.ownFolder);
    const inner = originals.filter((folder) => !placed.some(([, there]) => isBelow(folder, there)));
    const moved = placed.flatMap(([here, there]) =>
      inner.filter((folder) => isBelow(there, folder)).map((folder) => here + folder.slice(there.length)),
    );
    return [...missing, ...withRealPaths(() => moved.filter((folder) => existsSync(folder)))];
  }

  /** Where a program finds one of the `partialFolders`. If that lacks files of the caller, its start fails the call. */
  private checkedPlaceOf(folder: string): string {
    // The hooks of the project note the unsent entries of a listing.
    fs.readdirSync(folder);
    return withRealPaths(() => existsSync(folder)) ? folder : forOthers(this.demand.settings.ownFolder) + folder;
  }

  /** One download replaces many. Without the hooks, a script could not fetch at all. */
  private fetchImports(words: Words, hasHooks: boolean): void {
    const { settings, index } = this.demand;
    const has = (part: string): boolean => words.some((word) => word.includes(part));

    for (const [path, names] of index.scripts) {
      const stem = path.replace(EXTENSION, '');
      // A script in a shared folder has the packages of that folder.
      const isOriginal = !settings.usesCopies && has(stem);
      if (isOriginal || !has(hasHooks ? stem : basename(stem))) continue;

      this.demand.fetchPackages(hasHooks ? names : index.ofPrograms);
      if (hasHooks) continue;

      // These may be the first packages of the sandbox.
      const placed = settings.folders.filter(([here]) => here !== settings.ownFolder);
      for (const [here] of placed) withRealPaths(() => linkPackages(settings.root, here));
    }
  }
}

function hookThreads(starts: Starts): void {
  const { flags } = starts;

  threads.Worker = new Proxy(threads.Worker, {
    construct(target, [given, options = {}]: [string | URL, WorkerOptions?], subclass): object {
      const file = options.eval === true ? given : starts.scriptOfThread(given);
      const start = (more: WorkerOptions): object =>
        Reflect.construct(target, [file, { ...options, ...more }], subclass) as object;

      try {
        return start({ execArgv: [...(options.execArgv ?? process.execArgv), ...flags] });
      } catch (error) {
        // A thread rejects the flags that apply to its whole process, such as those of V8.
        if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error;
        return start({ execArgv: [...(options.execArgv ?? []), ...flags] });
      }
    },
  });
}

function hookPrograms(starts: Starts): void {
  // All asynchronous starts end in this method.
  changeArguments(programs.ChildProcess.prototype, 'spawn', ([given]) => {
    const options = given as SpawnOptions;
    const [file, ...args] = starts.wordsOfProgram([options.file!, ...(options.args ?? [])].map(String), options);
    Object.assign(options, { file, args });
  });

  for (const name of ['spawnSync', 'execSync', 'execFileSync']) {
    changeArguments(programs, name, (given) => {
      if (typeof given[0] !== 'string') return;

      const hasArguments = Array.isArray(given[1]);
      const at = given.findIndex((one) => typeof one === 'object' && one !== null && !Array.isArray(one));
      if (at >= 0) given[at] = { ...(given[at] as object) };

      const words = [given[0], ...(hasArguments ? (given[1] as unknown[]).map(String) : [])];
      const [file, ...args] = starts.wordsOfProgram(words, given[at] as SpawnOptions | undefined);
      given[0] = file;
      if (hasArguments) given[1] = args;
    });
  }
}

export function hookStarts(demand: OnDemand, copies: SentCopies): void {
  const { preload } = demand.settings;
  const starts = new Starts(demand, copies, preload);
  process.execArgv.push(...starts.flags.filter((flag) => !process.execArgv.includes(flag)));
  hookThreads(starts);
  if (demand.index.ownFiles.length > 0) hookPrograms(starts);
}
