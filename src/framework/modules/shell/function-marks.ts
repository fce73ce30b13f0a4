/**
 * The bundler prints each function anew, renames its variables, and adds calls of helpers. So each function of the user's
 * plain JavaScript gets a mark, by which original-texts.ts finds its text. A mark is a statement that does nothing.
 */
import { createHash } from 'node:crypto';
import type * as Acorn from 'acorn';
import { orElse } from '../../../base/or-else.js';
import { requireInPackage } from '../../../base/package-folder.js';
import { TEXT_MARK } from '../worker/original-texts.js';

type Code = Acorn.Function | Acorn.Class;

interface Outermost {
  readonly key: string;
  readonly start: number;
}

export interface Marked {
  /** It has the lines of the given text. */
  readonly text: string;
  /** Statements in one line that register the original texts. */
  readonly registration: string;
}

const OPTIONS: Acorn.Options = { ecmaVersion: 'latest', sourceType: 'module', preserveParens: true };
const COMPILED = /^\/\/[#@] sourceMappingURL=/m;
const STATIC = /static(?:\s|\/\*[^]*?\*\/|\/\/.*)*/y;

export function isNode(value: unknown): value is Acorn.AnyNode {
  return typeof (value as Partial<Acorn.Node> | null)?.type === 'string';
}

function isCode(node: Acorn.AnyNode): node is Acorn.AnyNode & Code {
  return /^(?:(?:Arrow)?Function|Class)(?:Declaration|Expression)$/.test(node.type);
}

class Marker {
  /** Offsets with the text to insert there, in ascending order after `sort`. */
  readonly insertions: [at: number, text: string][] = [];
  /** By key. */
  readonly texts = new Map<string, string>();

  constructor(private readonly text: string) {}

  visit(node: Acorn.AnyNode, parent: Acorn.AnyNode | null, around: Outermost | null): void {
    const outermost = isCode(node) ? this.mark(node, this.startOf(node, parent), around) : around;

    for (const child of Object.values(node).flat()) if (isNode(child)) this.visit(child, node, outermost);
    if (node.type === 'ArrowFunctionExpression' && node.expression) this.insertions.push([node.end, '}']);
  }

  /** The text of a method begins with its name or modifiers, except for `static`. */
  private startOf(node: Acorn.AnyNode, parent: Acorn.AnyNode | null): number {
    if (parent?.type === 'Property' && parent.value === node && (parent.method || parent.kind !== 'init')) {
      return parent.start;
    }
    if (parent?.type !== 'MethodDefinition' || parent.value !== node) return node.start;

    STATIC.lastIndex = parent.start;
    return parent.start + (parent.static ? STATIC.exec(this.text)![0].length : 0);
  }

  private mark({ body, end }: Code, start: number, around: Outermost | null): Outermost {
    const outermost = around ?? { key: this.register(this.text.slice(start, end)), start };
    const mark = `"${TEXT_MARK}${outermost.key}:${start - outermost.start}:${end - outermost.start}";`;

    if (body.type === 'ClassBody') this.insertions.push([body.start + 1, `static{${mark}}`]);
    else if (body.type === 'BlockStatement') this.insertions.push([body.start + 1, mark]);
    else this.insertions.push([body.start, `{${mark}return `]);
    return outermost;
  }

  private register(text: string): string {
    const key = createHash('sha256').update(text).digest('hex').slice(0, 16);
    this.texts.set(key, text);
    return key;
  }
}

/** A file that is not plain JavaScript stays as it is. So does one that does not parse: the bundler reports its errors. */
export function withMarks(path: string, text: string): Marked {
  const unmarked = { text, registration: '' };
  if (!/(?:\.[cm]?js|<function>)$/.test(path) || COMPILED.test(text)) return unmarked;

  const { parse } = requireInPackage('acorn') as typeof Acorn;
  const marker = new Marker(text);
  const visit = (): boolean => (marker.visit(parse(text, OPTIONS), null, null), true);
  if (!orElse(visit, false)) return unmarked;

  const insertions = marker.insertions.sort(([a], [b]) => a - b);
  const parts = insertions.map(([at, inserted], i) => text.slice(insertions[i - 1]?.[0] ?? 0, at) + inserted);
  const registrations = Array.from(marker.texts, ([key, original]) => {
    return `globalThis.meteTexts?.set("${key}", "${Buffer.from(original).toString('base64')}");`;
  });
  return { text: parts.join('') + text.slice(insertions.at(-1)?.[0] ?? 0), registration: registrations.join('') };
}
