/**
 * docs/reference/api.md: the declarations that the library exports, with their comments. It parses only the files that
 * declare them, without a type checker, so it takes a second. Types that derive from a schema link to
 * docs/reference/protocol.md.
 */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { ROOT } from './process.mjs';

/** A declaration belongs to the first section that matches its file. */
const SECTIONS = [
  { title: 'Calls', page: 'node/connect.md', files: /library\/calls\/|tls\// },
  { title: 'Fair gate', page: 'node/fair-gate.md', files: /library\/gate\// },
  { title: 'Masters and agents', page: 'node/in-process.md', files: /library\/service|base\/core/ },
  { title: 'Testing', page: 'node/testing.md', files: /library\/test/, from: 'mete/testing' },
  { title: 'Frameworks', page: 'mesos/frameworks.md', files: /src\/(framework|protocol)\// },
  { title: 'Jobs', page: 'run/modules.md', files: /src\/modules\// },
  { title: 'Resources', page: 'reference/resources.md', files: /src\/resources\//, from: 'mete/allocator' },
  { title: 'Errors', page: 'node/allocator.md', files: /base\/errors/, from: 'mete/allocator' },
  { title: 'Allocator', page: 'node/allocator.md', files: /./, from: 'mete/allocator' },
];

/** @typedef {ts.DeclarationStatement | ts.VariableStatement} Declared */

/** @type {Map<string, ts.SourceFile>} */
const parsed = new Map();

/** @param {string} path relative to the project */
function fileAt(path) {
  const known = parsed.get(path);
  if (known !== undefined) return known;
  const file = ts.createSourceFile(path, readFileSync(join(ROOT, path), 'utf8'), ts.ScriptTarget.ES2023, true);
  parsed.set(path, file);
  return file;
}

/** The file that an import or export names; null for a package. @param {ts.Expression | undefined} specifier */
function fileNamed(specifier) {
  if (specifier === undefined || !ts.isStringLiteral(specifier) || !specifier.text.startsWith('.')) return null;
  const folder = posix.dirname(specifier.getSourceFile().fileName);
  return fileAt(posix.join(folder, specifier.text.replace(/\.js$/, '.ts')));
}

/** @param {ts.Node} node */
function nameOf(node) {
  const named = ts.isVariableStatement(node) ? node.declarationList.declarations[0] : node;
  return ts.getNameOfDeclaration(/** @type {ts.Declaration} */ (named))?.getText();
}

/** @param {ts.Node} node @param {ts.SyntaxKind} kind */
const has = (node, kind) => ts.canHaveModifiers(node) && (ts.getModifiers(node) ?? []).some((one) => one.kind === kind);

/** What a name means at the top of a file. @param {ts.SourceFile} file @param {string} name
 * @returns {Declared | undefined} */
function lookUp(file, name) {
  for (const node of file.statements) {
    if (!ts.isImportDeclaration(node)) continue;
    const list = node.importClause?.namedBindings;
    const item = list && ts.isNamedImports(list) ? list.elements.find((one) => one.name.text === name) : undefined;
    const from = item && fileNamed(node.moduleSpecifier);
    if (item && from) return exportsOf(from).get((item.propertyName ?? item.name).text);
  }
  return /** @type {Declared | undefined} */ (file.statements.find((node) => nameOf(node) === name));
}

/** @param {ts.SourceFile} file @returns {Map<string, Declared>} */
function exportsOf(file) {
  /** @type {Map<string, Declared>} */
  const found = new Map();
  for (const node of file.statements) {
    if (has(node, ts.SyntaxKind.ExportKeyword)) found.set(nameOf(node) ?? '', /** @type {Declared} */ (node));
    if (!ts.isExportDeclaration(node)) continue;
    const from = fileNamed(node.moduleSpecifier);
    const theirs = from === null ? new Map() : exportsOf(from);
    if (node.exportClause === undefined) {
      for (const [name, declared] of theirs) if (!found.has(name)) found.set(name, declared);
    } else if (ts.isNamedExports(node.exportClause)) {
      for (const { name, propertyName = name } of node.exportClause.elements) {
        const declared = from === null ? lookUp(file, propertyName.text) : theirs.get(propertyName.text);
        if (declared !== undefined) found.set(name.text, declared);
      }
    }
  }
  return found;
}

/** The documentation comment of a declaration, or ''; not that of its file. @param {ts.Node} node */
function commentOf(node) {
  const { text } = node.getSourceFile();
  const last = ts.getLeadingCommentRanges(text, node.pos)?.at(-1);
  const isOwn = last !== undefined && last.pos > 0 && text.startsWith('/**', last.pos);
  return isOwn ? text.slice(last.pos, last.end) : '';
}

/** A function, method or property without its code. @param {ts.Node} node */
function signatureOf(node) {
  const code = 'body' in node ? node.body : 'initializer' in node ? node.initializer : undefined;
  const text = node.getSourceFile().text.slice(node.getStart(), /** @type {ts.Node} */ (code)?.pos ?? node.end);
  return `${text.replace(/\b(export|async|override|private readonly) /g, '').replace(/\s*[=;]?\s*$/, '')};`;
}

/** The public members of a class, then those that it inherits from a class that is not exported.
 * @param {ts.ClassDeclaration} node @returns {ts.ClassElement[]} */
function membersOf(node) {
  const key = (/** @type {ts.ClassElement} */ member) => member.name?.getText() ?? 'constructor';
  const own = node.members.filter((member) => !has(member, ts.SyntaxKind.PrivateKeyword) && !/^[#[]/.test(key(member)));
  const baseName = node.heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)?.types[0];
  const base = baseName && lookUp(node.getSourceFile(), baseName.expression.getText());
  const inherited = base !== undefined && ts.isClassDeclaration(base) ? membersOf(base) : [];
  const all = [...own, ...inherited.filter((member) => !own.some((other) => key(other) === key(member)))];
  return all.filter((member) => !has(member, ts.SyntaxKind.ProtectedKeyword));
}

/** @param {string} name @param {Declared} node */
function codeOf(name, node) {
  if (ts.isClassDeclaration(node)) {
    const parts = membersOf(node)
      .flatMap((member) => [commentOf(member), signatureOf(member)])
      .filter(Boolean);
    return `class ${name} {\n${parts.map((part) => `  ${part}\n`).join('')}}`;
  }
  if (ts.isFunctionDeclaration(node)) return signatureOf(node);
  if (!ts.isVariableStatement(node)) return node.getText().replace(/^export /, '');
  const [first] = node.declarationList.declarations;
  return first?.type === undefined ? node.getText().replace(/^export /, '') : `const ${signatureOf(first)}`;
}

/** @param {string} name @param {Declared} node */
function entryOf(name, node) {
  const prose = commentOf(node)
    .replace(/^\/\*\*|\*\/$/g, '')
    .replace(/^ *\* ?/gm, '')
    .trim();
  const code = codeOf(name, node);
  const isMessage = node.getSourceFile().fileName.startsWith('src/protocol/') && /\btypeof\b|MessageOf/.test(code);
  const body = isMessage ? 'Its fields are in [protocol.md](protocol.md#shared-types).' : `\`\`\`ts\n${code}\n\`\`\``;
  return [`### ${name}`, prose, body].filter(Boolean).join('\n\n');
}

/** The exports, and the options that they name or extend. @param {string} module */
function entriesOf(module) {
  const entries = new Map(exportsOf(fileAt(module)));
  for (const node of [...entries.values()]) {
    const bases = ts.isInterfaceDeclaration(node) ? (node.heritageClauses ?? []) : [];
    const named = ts.isTypeAliasDeclaration(node) ? node.type.getText() : bases.map((base) => base.getText()).join();
    for (const name of named.match(/\b[A-Z]\w+Options\b/g) ?? []) {
      const declared = lookUp(node.getSourceFile(), name);
      if (declared !== undefined && !entries.has(name)) entries.set(name, declared);
    }
  }
  return [...entries];
}

export function apiPage() {
  const all = [...new Map([...entriesOf('src/index.ts'), ...entriesOf('src/library/testing/testing.ts')])];
  const isType = (/** @type {Declared} */ node) => ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node);
  const sectionOf = (/** @type {string} */ path) => SECTIONS.find(({ files }) => files.test(path));
  const sections = SECTIONS.map((section) => {
    const own = all.filter(([, node]) => sectionOf(node.getSourceFile().fileName) === section);
    const values = own.filter(([, node]) => !isType(node));
    const from = section.from === 'mete/allocator' ? '`mete` or `mete/allocator`' : `\`${section.from ?? 'mete'}\``;
    const entries = [...values, ...own.filter(([, node]) => isType(node))].map(([name, node]) => entryOf(name, node));
    const link = `[${section.title}](#${section.title.toLowerCase().replaceAll(' ', '-')})`;
    return {
      row: `| ${link} | ${values.map(([name]) => `\`${name}\``).join(', ')} |`,
      text: [`## ${section.title}`, `Import from ${from}. Manual: [${section.page}](../${section.page}).`, ...entries],
    };
  });
  const table = ['| section | functions and classes |', '| --- | --- |', ...sections.map(({ row }) => row)].join('\n');
  const start = ['# API reference', 'Generated from the types by `npm run api`; do not edit.', table];
  return `${[...start, ...sections.flatMap(({ text }) => text)].join('\n\n')}\n`;
}
