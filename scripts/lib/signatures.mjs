/**
 * Reduces a TypeScript module to what its types depend on. Function bodies import most of mete and of its packages, and
 * a compiler would read all of them.
 */
import ts from 'typescript';

/** The body of a function whose type does not depend on it. @param {ts.Node} node */
function needlessBody(node) {
  if (ts.isConstructorDeclaration(node)) return node.body;
  const isFunction = ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isArrowFunction(node);
  return (isFunction || ts.isGetAccessor(node)) && node.type !== undefined ? node.body : undefined;
}

/** The names that a statement declares, if it is not needed without them. @param {ts.Statement} node */
function optionalNames(node) {
  if (ts.isFunctionDeclaration(node)) {
    return ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export ? null : [node.name?.text];
  }
  if (!ts.isImportDeclaration(node)) return null;
  const { name, namedBindings: bound } = node.importClause ?? {};
  const others = bound === undefined ? [] : ts.isNamedImports(bound) ? bound.elements : [bound];
  return [name?.text, ...others.map((other) => other.name.text)];
}

/** The text without such bodies, and without the imports and local functions that only they use.
 * @param {string} path @param {string} text */
export function signaturesOf(path, text) {
  const options = { languageVersion: ts.ScriptTarget.ES2023, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
  const file = ts.createSourceFile(path, text, options);
  /** @type {{ from: number, to: number, text: string }[]} */
  const cuts = [];
  /** @type {Set<string | undefined>} */
  const used = new Set();
  /** @param {ts.Node} node */
  const visit = (node) => {
    if (ts.isIdentifier(node)) used.add(node.text);
    const body = needlessBody(node);
    if (body !== undefined) cuts.push({ from: body.pos, to: body.end, text: '{}' });
    ts.forEachChild(node, (child) => (child === body ? undefined : visit(child)));
  };
  const left = new Set(file.statements);
  for (let size = -1; size !== left.size;) {
    size = left.size;
    for (const statement of left) {
      if (optionalNames(statement)?.some((name) => used.has(name)) === false) continue;
      left.delete(statement);
      visit(statement);
    }
  }
  for (const { pos, end } of left) cuts.push({ from: pos, to: end, text: '' });
  let [kept, at] = ['', 0];
  for (const cut of cuts.sort((a, b) => a.from - b.from)) {
    kept += text.slice(at, cut.from) + cut.text;
    at = cut.to;
  }
  return kept + text.slice(at);
}
