/**
 * A seeded project whose modules load each other in all the ways that Node has. Beside each file that Node chooses may
 * lie decoys that a bundler would prefer. Its `work` returns the order of evaluation, and what each load has given.
 */
import { posix } from 'node:path';
import { mix32 } from '../../../src/base/mix32.js';
import { GLOBAL_FOLDER } from './comparison.js';

type Format = 'esm' | 'cjs' | 'json';
type PackageType = 'module' | 'commonjs' | undefined;

interface Unit {
  readonly id: string;
  readonly format: Format;
  readonly file: string;
  /** The folder of its package; '' for the project. */
  readonly scope: string;
  /** The request by which `import` or `require` finds it in a file; null if there is none. */
  request(from: string, isImport: boolean): string | null;
  readonly head: string[];
  /** Expressions for its report. */
  readonly loads: string[];
}

export interface RandomProject {
  readonly entry: string;
  readonly files: Record<string, string>;
  /** By the path of a link, that of its target. */
  readonly links: Record<string, string>;
}

const DECOY = "module.exports = { id: 'decoy' };";

/** `show` describes what a load gives. Named exports of CommonJS that Node misses are no difference that counts. */
const HELPERS = `const show = (value) => [typeof value, value?.id, typeof value?.default, value?.default?.id];
  const deep = async (value) => [show(value), await (value.report ?? value.default?.report)?.()];
  const attempt = async (load) => { try { return show(await load()); } catch (error) { return [error.name, error.code]; } };`;

function relativeRequest(from: string, to: string): string {
  const path = posix.relative(posix.dirname(from), to);
  return path.startsWith('../') ? path : `./${path}`;
}

class Generator {
  readonly files: Record<string, string> = {};
  readonly links: Record<string, string> = {};
  readonly root: string;
  private readonly units: Unit[] = [];
  private readonly types = new Map<string, PackageType>();
  private readonly imports: Record<string, unknown> = {};
  private readonly exports: Record<string, string> = {};
  private readonly paths: Record<string, string[]> = {};
  private turn = 0;

  constructor(private readonly seed: number) {
    this.root = `p${seed}`;
    this.types.set('', this.pickType());
  }

  /** Returns the path of the entry. */
  generate(): string {
    const entry = this.ownFile(this.pick(['esm', 'cjs']), '');
    this.grow(entry, 3);
    for (const unit of this.units) this.files[unit.file] = this.textOf(unit, unit === entry);

    const { root, imports, exports, paths } = this;
    const manifest = { name: root, type: this.types.get(''), sideEffects: this.pickSideEffects(), imports, exports };
    this.files[`${root}/package.json`] = JSON.stringify(manifest);

    const config = this.pick(['jsconfig.json', 'tsconfig.json', 'other.json']);
    const compilerOptions = this.pick([{ baseUrl: 'decoys' }, { paths }, { paths, strict: true, allowJs: true }]);
    this.files[`${root}/${config}`] = JSON.stringify({ compilerOptions });
    return entry.file;
  }

  private pick<const T>(choices: readonly T[]): T {
    return choices[mix32(mix32(this.seed) ^ this.turn++) % choices.length]!;
  }

  private pickType(): PackageType {
    return this.pick([undefined, undefined, 'module', 'commonjs']);
  }

  private pickSideEffects(): unknown {
    return this.pick([undefined, false, false, ['*.css']]);
  }

  private extensionOf(format: Format, scope: string): string {
    if (format === 'json') return '.json';

    const type = this.types.get(scope);
    if (format === 'cjs') return type === 'module' ? '.cjs' : this.pick(['.js', '.js', '.cjs']);
    return type === 'module' || type === undefined ? this.pick(['.js', '.js', '.mjs']) : '.mjs';
  }

  private nextId(): string {
    return `u${this.seed}x${this.units.length}`;
  }

  private add(format: Format, scope: string, file: string, request: Unit['request']): Unit {
    const unit = { id: this.nextId(), format, file, scope, request, head: [], loads: [] };
    this.units.push(unit);

    // Node prefers .js and .json to each of these.
    const stem = file.replace(/\.\w+$/, '');
    const decoys = ['.ts', '.tsx', '.jsx', '.css', ...(file.endsWith('.js') ? ['.json', '/index.js'] : [])];
    const extension = this.pick([...decoys, '', '']);
    if (extension !== '') this.files[stem + extension] = /json|css/.test(extension) ? '{}' : DECOY;
    return unit;
  }

  private ownFile(format: Format, scope: string): Unit {
    const id = this.nextId();
    const stem = this.pick([id, id, `lib/${id}`, `${id}/index`]);
    const file = `${scope || this.root}/${stem}${this.extensionOf(format, scope)}`;
    const short = file.replace(/(?:\/index)?\.js(?:on)?$/, '');

    return this.add(format, scope, file, (from, isImport) =>
      relativeRequest(from, isImport ? file : this.pick([file, short, short])),
    );
  }

  /** A file that the manifest of the project names, in `imports` or in `exports`. */
  private mappedFile(format: Format): Unit {
    const unit = this.ownFile(format, '');
    const target = `.${unit.file.slice(this.root.length)}`;
    this.imports[`#${unit.id}`] = this.pick([target, { browser: './none.js', node: target }]);
    this.exports[`./${unit.id}`] = target;

    const request = this.pick([`#${unit.id}`, `${this.root}/${unit.id}`]);
    this.shadow(request);
    return Object.assign(unit, { request: () => request });
  }

  /** Lets the config of the project give a name another meaning. */
  private shadow(request: string): void {
    this.files[`${this.root}/decoys/${request}.js`] = DECOY;
    this.paths[request] = [`./decoys/${request}.js`];
  }

  private package(format: Format, place: 'installed' | 'linked' | 'global'): Unit {
    const name = this.pick(['', '', '@scope/']) + this.nextId();
    const installed = `${this.root}/node_modules/${name}`;
    const scope = { installed, linked: `${this.root}/packages/${name}`, global: `${GLOBAL_FOLDER}/${name}` }[place];
    if (place === 'linked') this.links[installed] = scope;

    this.types.set(scope, this.pickType());
    const extension = this.extensionOf(format, scope);
    const main = `./${this.pick(['index', 'dist/main'])}${extension}`;
    const fields = this.pick([
      { main },
      { main: main.replace(/\.js$/, ''), module: './decoy.js', browser: './decoy.js' },
      main === './index.js' ? { module: './decoy.js' } : { main },
      { main: './decoy.js', exports: main },
      { exports: { '.': { module: './decoy.js', browser: './decoy.js', import: main, require: main } } },
      { exports: { 'module-sync': main, default: './decoy.js' } },
    ]);

    const manifest = { name, type: this.types.get(scope), sideEffects: this.pickSideEffects(), ...fields };
    this.files[`${scope}/package.json`] = JSON.stringify(manifest);
    this.files[`${scope}/decoy.js`] = DECOY;
    this.shadow(name);

    const request: Unit['request'] = (_from, isImport) => (isImport && place === 'global' ? null : name);
    const unit = this.add(format, scope, posix.join(scope, main), request);

    // Such a package travels as its folder. ES modules that do so are evaluated before the bundle.
    if (format === 'cjs' && place === 'installed' && this.pick([true, false, false, false])) {
      unit.loads.push("require('node:fs').existsSync(__filename)");
    }
    return unit;
  }

  private childOf({ scope, format: outer }: Unit): Unit {
    const format = this.pick(['esm', 'esm', 'cjs', 'cjs', 'cjs', 'json']);
    if (scope !== '' || format === 'json') return this.ownFile(format, scope);

    const place = this.pick(['own', 'own', 'mapped', 'installed', 'installed', 'linked', 'global']);
    if (place === 'mapped') return this.mappedFile(format);

    const canRequire = outer === 'cjs';
    return place === 'own' || (place === 'global' && !canRequire)
      ? this.ownFile(format, '')
      : this.package(format, place);
  }

  private grow(parent: Unit, depth: number): void {
    const count = this.pick([[0], [0, 1], [1, 2], [2, 3, 4]][depth]!);

    for (let i = 0; i < count; i++) {
      const child = this.childOf(parent);
      this.connect(parent, child);
      if (this.pick([true, false, false])) this.connect(parent, child);
      if (child.format === 'json') continue;

      const canCycle = child.format === parent.format && child.scope === parent.scope;
      if (canCycle && this.pick([true, false])) this.closeCycle(child, parent);
      this.grow(child, depth - 1);
    }

    if (this.pick([true, false, false])) parent.loads.push(this.failure(parent));
  }

  private connect(parent: Unit, child: Unit): void {
    const imported = child.request(parent.file, true);
    const name = `v${parent.loads.length}_${parent.head.length}`;
    const isJson = child.format === 'json';
    const json = "{ type: 'json' }";

    if (imported !== null && this.pick([true, false, false, false, false])) {
      const load = `await import('${imported}'${isJson ? `, { with: ${json} }` : ''})`;
      parent.loads.push(child.format === 'esm' ? `await deep(${load})` : `await deep((${load}).default)`);
    } else if (parent.format === 'cjs') {
      const load = `require('${child.request(parent.file, false)}')`;
      if (this.pick([true, true, false])) parent.head.push(`const ${name} = ${load};`);
      parent.loads.push(`await deep(${load})`, `${load} === ${load}`);
      if (child.format === 'esm') parent.loads.push(`${load}.__esModule`);
    } else {
      const [clause, use] = this.pick([
        [`${name} from`, `await deep(${name})`],
        [`${name} from`, `await deep(${name})`],
        [`* as ${name} from`, `await deep(${name}.default)`],
        isJson ? ['', '0'] : [`{ id as ${name} } from`, name],
        [`${name} from`, '0'],
        ['', '0'],
      ]);
      parent.head.push(`import ${clause} '${imported}'${isJson ? ` with ${json}` : ''};`);
      parent.loads.push(use);
    }
  }

  private closeCycle(child: Unit, parent: Unit): void {
    const request = relativeRequest(child.file, parent.file);
    const isEsm = child.format === 'esm';
    child.head.push(isEsm ? `import * as outer from '${request}';` : `const outer = require('${request}').early;`);
    child.loads.push(isEsm ? 'outer.id' : 'outer');
  }

  /** A load that fails, as that of an optional driver does. */
  private failure({ format, file, id, scope }: Unit): string {
    const folder = posix.dirname(file);
    const loads = [`import('./${id}-throws.cjs')`];
    this.files[`${folder}/${id}-throws.cjs`] = "throw Object.assign(new RangeError('no'), { code: 'E_OWN' });";

    if (format === 'cjs') loads.push(`require('./${id}-throws.cjs')`, "require('./missing')", "require('missing')");
    if (scope === '') {
      this.files[`${this.root}/node_modules/closed/package.json`] = '{ "exports": "./index.js" }';
      this.files[`${this.root}/node_modules/closed/index.js`] = DECOY;
      loads.push(`${format === 'cjs' ? 'require' : 'import'}('closed/package.json')`);
    }
    return `await attempt(async () => { try { return await ${this.pick(loads)}; } catch (error) { throw error; } })`;
  }

  private textOf({ id, format, head, loads }: Unit, isEntry: boolean): string {
    if (format === 'json') return JSON.stringify({ id });

    const order = `(globalThis.order${this.seed} ??= [])`;
    const body = [...head, HELPERS, `${order}.push('${id}');`, `const report = async () => [${loads.join(',\n')}];`];
    const work = `async () => [await report(), ${order}]`;

    if (format === 'esm') {
      const value = `{ id: 'default of ${id}', report }`;
      const more = this.pick([
        `export default ${value};`,
        `export default ${value};`,
        `const value = ${value}; export { value as default, value as 'module.exports' };`,
      ]);
      return [
        ...body,
        `export const id = '${id}'; export { report };`,
        isEntry ? `export const work = ${work};` : more,
      ].join('\n');
    }

    const start = `${this.pick(["'use strict';", ''])} exports.early = 'early ${id}';`;
    const shape = this.pick([
      '',
      "module.exports = function () {}; module.exports.early = 'late';",
      `Object.defineProperty(exports, '__esModule', { value: true }); exports.default = { id: 'default of ${id}' };`,
    ]);
    const end = `module.exports.id = '${id}'; module.exports.report = report;`;
    return [start, ...body, shape, end, isEntry ? `module.exports.work = ${work};` : ''].join('\n');
  }
}

export function randomProject(seed: number): RandomProject {
  const generator = new Generator(seed);
  const entry = generator.generate();
  return { entry, files: generator.files, links: generator.links };
}
