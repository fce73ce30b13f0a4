/**
 * References in Markdown pages: links lead to existing files and headings, and paths and file names of the project that
 * a page names exist. So moving a file reveals the pages that refer to it.
 */
import { posix } from 'node:path';
import type { Violation, TextFile } from './sources.js';

/** Folders whose paths are checked. `*` and NAME match anything, `{a,b}` each alternative. */
const PATH = /^(src|test|native|bench|scripts|docs|data|\.ci)\/[\w./*{},-]+$/;
const FILE_NAME = /^[\w*-]+\.(tsx?|cc|h)$/;
const LINK = /\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g;

/** The anchor that GitHub gives a heading. */
function anchorOf(heading: string): string {
  const title = heading
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .trim()
    .toLowerCase();
  return title.replaceAll(/[^\p{L}\p{N}_\- ]/gu, '').replaceAll(' ', '-');
}

function anchorsOf({ text }: TextFile): Set<string> {
  const prose = text.replaceAll(/^```[^]*?^```$/gm, '');
  return new Set([...prose.matchAll(/^#+ (.*)$/gm)].map(([, heading]) => anchorOf(heading!)));
}

function patternOf(path: string): RegExp {
  const escaped = path.replaceAll(/[.]/g, '\\.').replaceAll(/\*|\bNAME\b/g, '[^/]*');
  const source = escaped.replaceAll(/\{([^}]*)\}/g, (_, names: string) => `(${names.replaceAll(',', '|')})`);
  return new RegExp(`^${source}$`);
}

/** All paths, their parent folders, and file names without a folder. */
function namesOf(paths: readonly string[]): { readonly places: Set<string>; readonly files: Set<string> } {
  const places = new Set<string>();
  for (const path of paths) for (let at = path; at !== '.'; at = posix.dirname(at)) places.add(at);
  return { places, files: new Set(paths.map((path) => posix.basename(path))) };
}

/** `paths`: all files of the project. */
export function checkPages(pages: readonly TextFile[], paths: readonly string[]): Violation[] {
  const { places, files } = namesOf(paths);
  const anchors = new Map(pages.map((page) => [page.path, anchorsOf(page)]));
  const isThere = (word: string): boolean => {
    const among = PATH.test(word) ? places : FILE_NAME.test(word) ? files : null;
    if (among === null || among.has(word)) return true;
    return /[*{]|NAME/.test(word) && [...among].some((name) => patternOf(word).test(name));
  };
  return pages.flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => {
      const reasons = [...line.matchAll(LINK)].flatMap(([, to = '', anchor]) => {
        const target = to === '' ? path : posix.join(posix.dirname(path), to).replace(/\/$/, '');
        if (!places.has(target)) return [`the link ${to} leads nowhere`];
        const isMissing = anchor !== undefined && anchors.get(target)?.has(anchor) === false;
        return isMissing ? [`${target} has no heading #${anchor}`] : [];
      });
      const words = line.split(/[\s`()[\]"'|]+/).map((word) => word.replace(/[.,:;/]+$/, ''));
      const missing = words.filter((word) => !isThere(word)).map((word) => `${word} does not exist`);
      return [...reasons, ...missing].map((reason) => ({ path, line: index + 1, reason }));
    }),
  );
}
