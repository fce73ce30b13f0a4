/** Finds the exports of an ES module that can change after it has been evaluated. */
import type * as Acorn from 'acorn';
import { orElse } from '../../../base/or-else.js';
import { requireInPackage } from '../../../base/package-folder.js';
import { isNode } from './function-marks.js';

/** The variables that an assignment to this pattern sets. */
function namesIn(target: Acorn.AnyNode | null): string[] {
  if (target?.type === 'Identifier') return [target.name];
  if (target?.type === 'ArrayPattern') return target.elements.flatMap(namesIn);
  if (target?.type === 'ObjectPattern') return target.properties.flatMap(namesIn);
  if (target?.type === 'Property') return namesIn(target.value);
  if (target?.type === 'AssignmentPattern') return namesIn(target.left);
  return target?.type === 'RestElement' ? namesIn(target.argument) : [];
}

/** Whether the code in a node can run later than the code around it. A function that is called in place cannot. */
function isDeferred(node: Acorn.AnyNode, parent: Acorn.AnyNode): boolean {
  if (node.type === 'PropertyDefinition') return !node.static;
  if (!('params' in node)) return false;
  return parent.type !== 'CallExpression' || parent.callee !== node || node.async || node.generator || node.id != null;
}

function collect(node: Acorn.AnyNode, isLate: boolean, names: Set<string>): void {
  if (isLate && /^(?:AssignmentExpression|UpdateExpression|For(?:In|Of)Statement)$/.test(node.type)) {
    const target = node.type === 'UpdateExpression' ? node.argument : (node as Acorn.ForOfStatement).left;
    for (const name of namesIn(target)) names.add(name);
  }

  for (const child of Object.values(node).flat()) {
    if (isNode(child)) collect(child, isLate || isDeferred(child, node), names);
  }
}

/** The variables that functions assign to, in any scope, and the names by which they are exported. */
export function lateAssignedNames(text: string): string[] {
  const { parse } = requireInPackage('acorn') as typeof Acorn;
  // The bundler reports the errors of a text that does not parse.
  const program = orElse(() => parse(text, { ecmaVersion: 'latest', sourceType: 'module' }), null);
  if (program === null) return [];

  const names = new Set<string>();
  collect(program, false, names);

  const nameOf = (one: Acorn.Identifier | Acorn.Literal): string => ('name' in one ? one.name : String(one.value));
  const specifiers = program.body.flatMap((one) => (one.type === 'ExportNamedDeclaration' ? one.specifiers : []));
  const aliases = specifiers.filter(({ local }) => names.has(nameOf(local))).map(({ exported }) => nameOf(exported));
  return [...new Set([...names, ...aliases])];
}
