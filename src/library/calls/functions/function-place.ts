/** What V8 knows about a function. Within the process, the inspector protocol calls back at once. */
import { type Debugger, type Runtime, Session } from 'node:inspector';
import { isAbsolute } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runInThisContext } from 'node:vm';

export type AnyFunction = (...given: never[]) => unknown;

/** Where the text of a function is in the compiled module: line and column from 0. */
export interface Place {
  readonly url: string;
  readonly line: number;
  readonly column: number;
  /** The text of the module. */
  readonly source: string;
  readonly isModule: boolean;
  /** Variables around the function that hide a global variable of the same name. */
  readonly hiding: readonly string[];
}

interface Location {
  readonly scriptId: string;
  readonly lineNumber: number;
  readonly columnNumber: number;
}

const HANDED_OVER = '__meteFunction';
/** Called on `[[Scopes]]`, whose last element is the global scope. */
const HIDING = `function () {
  const hides = ([name, value]) => name in globalThis && value !== globalThis[name];
  const scopes = Array.from(this).slice(0, -1);
  return scopes.flatMap(({ object }) => Object.entries(object).filter(hides).map(([name]) => name));
}`;

type Internals = (name: string) => Runtime.RemoteObject | undefined;

let realGlobal: Record<string, unknown> | undefined;

/** Null in a build of Node without the inspector. */
function inspect<T>(code: AnyFunction, use: (session: Session, internal: Internals) => T): T | null {
  // In a sandbox, as that of Jest, `globalThis` is not the object that the inspector sees.
  const scope = (realGlobal ??= runInThisContext('globalThis') as Record<string, unknown>);
  let internals: readonly Runtime.InternalPropertyDescriptor[] = [];
  const session = new Session();
  try {
    session.connect();
    scope[HANDED_OVER] = code;
    session.post('Runtime.evaluate', { expression: HANDED_OVER }, (_error, found) => {
      const objectId = found?.result.objectId;
      if (objectId === undefined) return;
      session.post('Runtime.getProperties', { objectId, ownProperties: true }, (_failed, properties) => {
        internals = properties?.internalProperties ?? [];
      });
    });
    return use(session, (name) => internals.find((entry) => entry.name === name)?.value);
  } catch {
    return null;
  } finally {
    delete scope[HANDED_OVER];
    session.disconnect();
  }
}

/** The sites that were found since the program last awaited something, by the text of their function. */
const recentSites = new Map<string, string | null>();

/**
 * The same for all functions that one expression of the program creates; much faster than `placeOf`. It still takes
 * longer than a call, so functions that a loop creates are recognised by their text, unless they load modules.
 */
export function siteOf(code: AnyFunction): string | null {
  const text = Function.prototype.toString.call(code);
  const recent = recentSites.get(text);
  if (recent !== undefined) return recent;
  const at = inspect(code, (_session, internal) => internal('[[FunctionLocation]]')?.value as Location | undefined);
  const site = at == null ? null : `${at.scriptId}:${at.lineNumber}:${at.columnNumber}`;
  if (/import|require|__(dir|file)name/.test(text)) return site;
  if (recentSites.size === 0) void Promise.resolve().then(() => recentSites.clear());
  recentSites.set(text, site);
  return site;
}

/** The script of the previous function is kept, because enabling the debugger walks the whole heap. */
let latestScript = { id: '', url: '', source: '', isModule: false };

function scriptWithId(session: Session, id: string): Pick<Place, 'url' | 'source' | 'isModule'> {
  if (latestScript.id === id) return latestScript;

  const script = { id, url: '', source: '', isModule: false };
  session.on('Debugger.scriptParsed', ({ params }) => {
    if (params.scriptId !== id) return;

    script.url = params.url;
    script.isModule = params.isModule === true;
  });
  session.post('Debugger.enable');
  session.post('Debugger.getScriptSource', { scriptId: id }, (_missing, found) => {
    script.source = found?.scriptSource ?? '';
  });

  latestScript = script;
  return script;
}

export function placeOf(code: AnyFunction): Place | null {
  return inspect(code, (session, internal) => {
    const at = internal('[[FunctionLocation]]')?.value as Location | undefined;
    if (at === undefined) return null;

    const { url, source, isModule } = scriptWithId(session, at.scriptId);
    let hiding = [] as string[];
    const objectId = internal('[[Scopes]]')?.objectId ?? '';
    const question = { objectId, functionDeclaration: HIDING, returnByValue: true };
    session.post('Runtime.callFunctionOn', question, (_failed, answer) => {
      const { result } = (answer ?? {}) as Partial<Runtime.CallFunctionOnReturnType>;
      hiding = (result?.value as string[] | undefined) ?? [];
    });
    return url === '' ? null : { url, source, isModule, hiding, ...startOf(String(code), source, at) };
  });
}

/** V8 gives the place of the parameters; the text may begin before them. */
function startOf(text: string, source: string, at: Location): Pick<Place, 'line' | 'column'> {
  const lines = source.split('\n');
  const before = lines.slice(0, at.lineNumber).reduce((sum, line) => sum + line.length + 1, 0);
  const start = source.lastIndexOf(text, before + at.columnNumber);
  if (start < 0) return { line: at.lineNumber, column: at.columnNumber };
  const above = source.slice(0, start).split('\n');
  return { line: above.length - 1, column: above.at(-1)!.length };
}

/** A module as this process has compiled it. */
export interface Script {
  readonly url: string;
  readonly file: string;
  readonly isModule: boolean;
  readonly source: string;
}

export function fileOf(url: string): string | null {
  const path = url.split('?')[0]!;
  return path.startsWith('file:') ? fileURLToPath(path) : isAbsolute(path) ? path : null;
}

/** The loaded scripts of some files, oldest first. */
export function scriptsOf(isWanted: (file: string) => boolean): Script[] {
  const read = (session: Session): Script[] => {
    const parsed: Debugger.ScriptParsedEventDataType[] = [];
    session.on('Debugger.scriptParsed', ({ params }) => parsed.push(params));
    session.post('Debugger.enable');
    const scripts: Script[] = [];
    for (const { url, scriptId, isModule = false } of parsed.sort((a, b) => Number(a.scriptId) - Number(b.scriptId))) {
      const file = fileOf(url);
      if (file === null || !isWanted(file)) continue;
      session.post('Debugger.getScriptSource', { scriptId }, (_missing, found) => {
        scripts.push({ url, file, isModule, source: found?.scriptSource ?? '' });
      });
    }
    return scripts;
  };
  return inspect(scriptsOf, read) ?? [];
}
