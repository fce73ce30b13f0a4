/**
 * dist/types.d.cts: the types of the library in one file, from which each entry point exports its part. The types of
 * messages are derived from TypeBox schemas, which takes a compiler many seconds. Here only what the exports need is
 * collected, and derived types are written out.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { ENTRY_POINTS } from './entry-points.mjs';
import { ROOT } from './process.mjs';
import { signaturesOf } from './signatures.mjs';

const PRINTED =
  ts.NodeBuilderFlags.NoTruncation |
  ts.NodeBuilderFlags.InTypeAlias |
  ts.NodeBuilderFlags.MultilineObjectLiterals |
  ts.NodeBuilderFlags.UseAliasDefinedOutsideCurrentScope |
  ts.NodeBuilderFlags.IgnoreErrors;
const NOTICE = '/** The types of mete, collected from its modules when it was built. */\n';

/** Modules whose declarations would be far larger than their sources. */
const SCHEMAS = /\/src\/(?:protocol|daemon\/settings)\//;
const PORT_DOC = 'port to listen on; 0: any free port';

/** The documentation of settings by name, from their tables: `port: setting(PORT, 5050, 'port to listen on')`. */
function docsOfSettings() {
  /** @type {Map<string, string>} */
  const docs = new Map();
  /** @param {ts.Node | undefined} node @returns {string} */
  const textOf = (node) => {
    if (node === undefined) return '';
    if (ts.isBinaryExpression(node)) return textOf(node.left) + textOf(node.right);
    return ts.isStringLiteralLike(node) ? node.text : '';
  };
  /** @param {ts.Node} node */
  const visit = (node) => {
    // Also `export const INSECURE = setting(…)`, for `insecure: INSECURE`.
    const named = ts.isPropertyAssignment(node) || ts.isVariableDeclaration(node) ? node : null;
    if (named?.initializer !== undefined && ts.isCallExpression(named.initializer)) {
      const { expression, arguments: given } = named.initializer;
      const at = { setting: 2, optional: 1 }[expression.getText()];
      const name = named.name.getText();
      const doc = expression.getText() === 'portSetting' ? PORT_DOC : at === undefined ? '' : textOf(given[at]);
      if (doc !== '') docs.set(ts.isVariableDeclaration(node) ? name.toLowerCase() : name, doc);
    }
    ts.forEachChild(node, visit);
  };
  for (const name of readdirSync(join(ROOT, 'src/daemon/settings'))) {
    const text = readFileSync(join(ROOT, 'src/daemon/settings', name), 'utf8');
    visit(ts.createSourceFile(name, text, ts.ScriptTarget.ES2023, true));
  }
  return docs;
}

class Collector {
  /** Names in the file, by symbol; declarations are written in the order of their first use.
   * @type {Map<ts.Symbol, string>} */
  names = new Map();
  /** @type {Set<string>} */
  taken = new Set();
  /** @type {ts.Symbol[]} */
  queue = [];
  /** Whether a declaration derives its type from a schema. @type {Map<ts.Declaration, boolean>} */
  derived = new Map();
  printer = ts.createPrinter({ removeComments: false });
  settingDocs = docsOfSettings();

  /** @param {ts.Program} program @param {string} folder with the declarations */
  constructor(program, folder) {
    this.checker = program.getTypeChecker();
    this.folder = folder;
  }

  /** @param {ts.Symbol} symbol */
  target(symbol) {
    return symbol.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol;
  }

  /** The declarations of a symbol at the top of our modules; none for others. @param {ts.Symbol} symbol */
  ownDeclarations(symbol) {
    return (symbol.declarations ?? []).filter((node) => {
      const statement = ts.isVariableDeclaration(node) ? node.parent.parent : node;
      return ts.isSourceFile(statement.parent) && statement.getSourceFile().fileName.startsWith(this.folder);
    });
  }

  /** The name of a symbol in the file. @param {ts.Symbol} symbol @param {string} [wanted] */
  nameOf(symbol, wanted = symbol.name) {
    const known = this.names.get(symbol);
    if (known !== undefined) return known;
    let name = wanted;
    for (let i = 1; this.taken.has(name); i++) name = `${wanted}_${i}`;
    this.taken.add(name);
    this.names.set(symbol, name);
    this.queue.push(symbol);
    return name;
  }

  /** Whether a declaration refers to TypeBox, directly or through others. @param {ts.Declaration} declaration */
  isDerived(declaration) {
    const known = this.derived.get(declaration);
    if (known !== undefined) return known;
    this.derived.set(declaration, false); // ends cycles
    // The types of members are looked at where they are written.
    if (ts.isClassDeclaration(declaration) || ts.isInterfaceDeclaration(declaration)) return false;
    /** @param {ts.Node} node @returns {boolean} */
    const refers = (node) => {
      const symbol = ts.isIdentifier(node) ? this.checker.getSymbolAtLocation(node) : undefined;
      if (symbol !== undefined && symbol.declarations?.includes(declaration) !== true) {
        const found = this.target(symbol);
        if (found.declarations?.some((other) => other.getSourceFile().fileName.includes('/typebox/'))) return true;
        if (this.ownDeclarations(found).some((other) => other !== declaration && this.isDerived(other))) return true;
      }
      return ts.forEachChild(node, (child) => refers(child) || undefined) === true;
    };
    const result = refers(declaration);
    this.derived.set(declaration, result);
    return result;
  }

  /** A type written out. @param {ts.Type} type @param {ts.Node} place */
  writtenOut(type, place) {
    const node = this.checker.typeToTypeNode(type, undefined, PRINTED);
    if (node === undefined) throw new Error(`${place.getText()} cannot be printed`);
    /** @type {ts.TransformerFactory<ts.Node>} */
    const rename = (context) => (root) => {
      /** @param {ts.Node} child @returns {ts.Node} */
      const visit = (child) => {
        const symbol = ts.isIdentifier(child) ? /** @type {{ symbol?: ts.Symbol }} */ (child).symbol : undefined;
        if (symbol !== undefined && this.ownDeclarations(this.target(symbol)).length > 0) {
          return ts.factory.createIdentifier(this.nameOf(this.target(symbol)));
        }
        return ts.visitEachChild(child, visit, context);
      };
      return visit(root);
    };
    const [renamed] = ts.transform(/** @type {ts.Node} */ (node), [rename]).transformed;
    return this.printer.printNode(ts.EmitHint.Unspecified, /** @type {ts.Node} */ (renamed), place.getSourceFile());
  }

  /** The text of a node with the names of the file. @param {ts.Node} node @returns {string} */
  textOf(node) {
    const source = node.getSourceFile();
    /** @type {{ from: number, to: number, text: string }[]} */
    const changes = [];
    /** @param {ts.Node} child */
    const visit = (child) => {
      const replaced = this.replacementOf(child);
      if (replaced === null) ts.forEachChild(child, visit);
      else changes.push({ from: child.getStart(source), to: child.end, text: replaced });
    };
    visit(node);
    let text = '';
    let at = node.getStart(source);
    for (const change of changes.sort((a, b) => a.from - b.from)) {
      text += source.text.slice(at, change.from) + change.text;
      at = change.to;
    }
    return text + source.text.slice(at, node.end);
  }

  /** The settings of a table as an object type, documented as in the table. @param {ts.TypeReferenceNode} node */
  settingsOf(node) {
    const properties = this.checker
      .getTypeFromTypeNode(node)
      .getProperties()
      .map((property) => {
        const type = this.checker.getTypeOfSymbol(property);
        const text = this.checker.typeToString(type, node, ts.TypeFormatFlags.NoTruncation);
        const doc = this.settingDocs.get(property.name);
        return `${doc === undefined ? '' : `  /** ${doc} */\n`}  readonly ${property.name}?: ${text};\n`;
      });
    return `{\n${properties.join('')}}`;
  }

  /** @param {ts.Node} node @returns {string | null} null: unchanged, but its children may be replaced */
  replacementOf(node) {
    if (ts.isTypeReferenceNode(node) && node.typeName.getText() === 'GivenSettings') return this.settingsOf(node);
    const isReference = ts.isTypeReferenceNode(node) || ts.isIndexedAccessTypeNode(node) || ts.isTypeQueryNode(node);
    if (isReference && this.hasDerivedGeneric(node)) {
      return this.writtenOut(this.checker.getTypeFromTypeNode(node), node);
    }
    if (ts.isImportTypeNode(node)) throw new Error(`${node.getText()}: import types are not supported`);
    if (!ts.isIdentifier(node)) return null;
    const symbol = this.checker.getSymbolAtLocation(node);
    if (symbol === undefined) return null;
    const target = this.target(symbol);
    return this.ownDeclarations(target).length === 0 ? null : this.nameOf(target);
  }

  /** Whether a type cannot keep a name: a derived type with parameters, or that of a schema. @param {ts.Node} node */
  hasDerivedGeneric(node) {
    /** @param {ts.Node} child @returns {boolean} */
    const has = (child) => {
      const symbol = ts.isIdentifier(child) ? this.checker.getSymbolAtLocation(child) : undefined;
      const own = symbol === undefined ? [] : this.ownDeclarations(this.target(symbol));
      const hasName = own.some((found) => ts.isTypeAliasDeclaration(found) && found.typeParameters === undefined);
      if (!hasName && own.some((found) => this.isDerived(found))) return true;
      return ts.forEachChild(child, (inner) => has(inner) || undefined) === true;
    };
    return has(node);
  }

  /** The declarations of a symbol as text. @param {ts.Symbol} symbol */
  write(symbol) {
    return this.ownDeclarations(symbol)
      .map((node) => {
        const statement = ts.isVariableDeclaration(node) ? node.parent.parent : node;
        const source = node.getSourceFile();
        const documented = source.text.slice(statement.getStart(source, true), statement.getStart(source));
        if (ts.isTypeAliasDeclaration(node) && node.typeParameters === undefined && this.isDerived(node)) {
          const type = this.checker.getDeclaredTypeOfSymbol(symbol);
          return `${documented}type ${this.nameOf(symbol)} = ${this.writtenOut(type, node.type)};\n`;
        }
        if (SCHEMAS.test(source.fileName) && ts.isVariableDeclaration(node)) {
          const type = this.writtenOut(this.checker.getTypeOfSymbol(symbol), node);
          return `${documented}declare const ${this.nameOf(symbol)}: ${type};\n`;
        }
        if (ts.isVariableDeclaration(node)) return `${documented}declare const ${this.textOf(node)};\n`;
        let text = this.textOf(node)
          .replace(/^export /, '')
          .replace(/^(declare |default )+/, '');
        // So a `Driver` is a `SchedulerDriver`, which callbacks got in released versions.
        if (symbol.name === 'SchedulerDriver') text = text.replace(/^( +\/\*\*.*\*\/\n)? +private .*\n/gm, '');
        const isType = ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node);
        if (!isType && SCHEMAS.test(source.fileName)) throw new Error(`${symbol.name} has no declaration file`);
        return `${documented}${isType ? '' : 'declare '}${text}\n`;
      })
      .join('');
  }
}

/** The declarations of a module. Throws if it has syntax errors.
 * @param {ts.Program} program @param {ts.SourceFile} file */
function declarationsOf(program, file) {
  let text = '';
  const emitted = program.emit(file, (_name, written) => void (text = written));
  const errors = [...program.getSyntacticDiagnostics(file), ...emitted.diagnostics];
  if (errors.length === 0) return text;
  const host = { getCanonicalFileName: String, getCurrentDirectory: () => ROOT, getNewLine: () => '\n' };
  throw new Error(`the sources do not compile:\n${ts.formatDiagnostics(errors, host)}`);
}

/** A program in which our modules have only their declarations. @param {string[]} entries @param {string} folder */
function declarationProgram(entries, folder) {
  const config = join(ROOT, 'tsconfig.build.json');
  const parsed = ts.parseJsonConfigFileContent(ts.readConfigFile(config, ts.sys.readFile).config, ts.sys, ROOT);
  const options = { ...parsed.options, emitDeclarationOnly: true, noCheck: true };
  const host = ts.createCompilerHost(options);
  host.getSourceFile = (path, language) => {
    const text = readFileSync(path, 'utf8');
    if (path.startsWith(folder)) return ts.createSourceFile(path, signaturesOf(path, text), language);
    const given = typeof language === 'object' ? language : { languageVersion: language };
    return ts.createSourceFile(path, text, { ...given, jsDocParsingMode: ts.JSDocParsingMode.ParseNone });
  };
  const sources = ts.createProgram(entries, options, host);
  host.getSourceFile = (path, language) => {
    const file = sources.getSourceFile(path);
    if (file === undefined || !path.startsWith(folder) || SCHEMAS.test(path)) return file;
    return ts.createSourceFile(path, declarationsOf(sources, file), language);
  };
  return ts.createProgram(entries, options, host);
}

/** Writes the types for ES modules and for CommonJS; `npm run check` finds wrong types. @param {string} dist */
export function buildTypesFiles(dist) {
  const pathOf = (/** @type {string} */ module) => join(ROOT, `${module}.ts`);
  const folder = `${join(ROOT, 'src').replaceAll('\\', '/')}/`;
  const program = declarationProgram(
    Object.values(ENTRY_POINTS).map(({ module }) => pathOf(module)),
    folder,
  );
  const collector = new Collector(program, folder);
  const { checker } = collector;
  // Exports get their names first.
  const entries = Object.entries(ENTRY_POINTS).map(([file, { module }]) => {
    const symbol = checker.getSymbolAtLocation(/** @type {ts.SourceFile} */ (program.getSourceFile(pathOf(module))));
    const names = checker.getExportsOfModule(/** @type {ts.Symbol} */ (symbol)).map((exported) => {
      const own = collector.nameOf(collector.target(exported), exported.name);
      return own === exported.name ? own : `${own} as ${exported.name}`;
    });
    return { file, text: `export { ${names.join(', ')} } from './types.cjs';\n` };
  });
  const exported = [...collector.names.values()];
  let text = NOTICE;
  for (let next = collector.queue.shift(); next !== undefined; next = collector.queue.shift()) {
    text += collector.write(next);
  }
  for (const entry of entries) {
    for (const extension of ['d.ts', 'd.cts']) writeFileSync(join(dist, `${entry.file}.${extension}`), entry.text);
  }
  writeFileSync(join(dist, 'types.d.cts'), `${text}export { ${exported.join(', ')} };\n`);
}
