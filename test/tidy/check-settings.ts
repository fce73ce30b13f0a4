/**
 * Finds settings that no code reads: flags that are accepted without effect. The type checker finds which properties of
 * a configuration are read, directly or by functions that take a part of it.
 */
import { join } from 'node:path';
import ts from 'typescript';

/** The tables of settings, one per command. */
const TABLE = /^(MASTER|AGENT|RUN|EXECUTE|UP|LOAD|SIMULATED_LOAD)_SETTINGS$/;

/** Files that read complete configurations. */
const COMMANDS = /\/src\/(clients\/cli\/|daemon\/(?!settings\/)|daemon\/settings\/warnings)/;

type Unread = Readonly<Record<string, readonly string[]>>;

/** Names of unused settings by table. `root` is the folder of the project. */
export function unreadSettings(root: string): Unread {
  const file = join(root, 'tsconfig.json');
  const host = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: () => undefined };
  const { fileNames, options } = ts.getParsedCommandLineOfConfigFile(file, {}, host)!;
  const program = ts.createProgram(
    fileNames.filter((name) => name.includes('/src/')),
    options,
  );
  const checker = program.getTypeChecker();
  const own = program.getSourceFiles().filter((source) => !source.isDeclarationFile);
  const tables = tablesIn(own, checker);
  const reader = new Reader(checker, tables);
  // Only commands have complete configurations; other code gets parts of them.
  for (const source of own) {
    if (COMMANDS.test(source.fileName) && /Configuration|_SETTINGS/.test(source.text)) reader.visit(source);
  }
  const unread = tables.map(({ name, settings }) => [name, [...settings].filter((one) => !reader.has(name, one))]);
  return Object.fromEntries(unread) as Unread;
}

interface Table {
  readonly name: string;
  readonly settings: ReadonlySet<string>;
  /** Recognizes the type of a configuration by its properties. */
  readonly signature: string;
}

function signatureOf(type: ts.Type): string {
  return type
    .getProperties()
    .map((property) => property.name)
    .sort()
    .join();
}

function tablesIn(sources: readonly ts.SourceFile[], checker: ts.TypeChecker): Table[] {
  const settings = sources.filter((source) => source.fileName.endsWith('-settings.ts'));
  return settings
    .flatMap((source) => source.statements)
    .filter(ts.isVariableStatement)
    .flatMap((statement) =>
      statement.declarationList.declarations
        .filter(({ name }) => TABLE.test(name.getText()))
        .map((declaration) => {
          const type = checker.getTypeAtLocation(declaration.name);
          const names = new Set(type.getProperties().map((property) => property.name));
          return { name: declaration.name.getText(), settings: names, signature: signatureOf(type) };
        }),
    );
}

class Reader {
  private readonly read = new Set<string>();
  private readonly known = new Map<ts.Type, readonly Table[]>();

  constructor(
    private readonly checker: ts.TypeChecker,
    private readonly tables: readonly Table[],
  ) {}

  has(table: string, setting: string): boolean {
    return this.read.has(`${table}.${setting}`);
  }

  visit(node: ts.Node): void {
    if (ts.isPropertyAccessExpression(node) && this.isSetting(node.name.text)) {
      this.note(node.expression, [node.name.text]);
    } else if (ts.isVariableDeclaration(node) && ts.isObjectBindingPattern(node.name) && node.initializer) {
      this.noteBindings(node.initializer, node.name);
    } else if (ts.isParameter(node) && ts.isObjectBindingPattern(node.name) && node.type) {
      this.noteBindings(node.type, node.name);
    } else if (ts.isIdentifier(node)) {
      this.notePassed(node);
    }
    ts.forEachChild(node, (child) => this.visit(child));
  }

  private isSetting(name: string): boolean {
    return this.tables.some(({ settings }) => settings.has(name));
  }

  private tablesOf(node: ts.Node): readonly Table[] {
    const type = this.checker.getTypeAtLocation(node);
    let found = this.known.get(type);
    if (found === undefined) {
      const signatures = (type.isUnion() ? type.types : [type]).map(signatureOf);
      found = this.tables.filter((table) => signatures.includes(table.signature));
      this.known.set(type, found);
    }
    return found;
  }

  private note(configuration: ts.Node, names: readonly string[]): void {
    for (const { name: table } of this.tablesOf(configuration)) {
      for (const name of names) this.read.add(`${table}.${name}`);
    }
  }

  private noteBindings(configuration: ts.Node, { elements }: ts.ObjectBindingPattern): void {
    this.note(
      configuration,
      elements.map(({ propertyName, name }) => (propertyName ?? name).getText()),
    );
  }

  private wantedType(node: ts.Identifier): ts.Type | undefined {
    const { parent } = node;
    if (ts.isSpreadAssignment(parent)) return this.checker.getContextualType(parent.parent);
    if (!ts.isShorthandPropertyAssignment(parent)) return this.checker.getContextualType(node);
    const property = this.checker.getContextualType(parent.parent)?.getProperty(node.text);
    return property === undefined ? undefined : this.checker.getTypeOfSymbolAtLocation(property, node);
  }

  /**
   * A configuration that is passed to a function with a narrower parameter type: that function reads these properties.
   */
  private notePassed(node: ts.Identifier): void {
    const { parent } = node;
    const isValue = ts.isPropertyAssignment(parent) && parent.initializer === node;
    const isPassed = isValue || ts.isSpreadAssignment(parent) || ts.isShorthandPropertyAssignment(parent);
    if (!(isPassed || ts.isCallExpression(parent)) || this.tablesOf(node).length === 0) return;
    const wanted = this.wantedType(node);
    if (wanted === undefined || signatureOf(wanted) === signatureOf(this.checker.getTypeAtLocation(node))) return;
    this.note(
      node,
      this.checker
        .getNonNullableType(wanted)
        .getProperties()
        .map((property) => property.name),
    );
  }
}
