/**
 * Maps features to the tests that prove them. A test refers to features by IDs at the start of its title: '[A27] …' or
 * '[A27, A28] …'. The features are in test/features/rows.json. docs/FEATURES.md is generated from this mapping alone.
 */
import ts from 'typescript';

/**
 * `reason`: why there is no test.
 * @typedef {{ id: string, group: string, name: string, rating: 'must' | 'should' | 'nice', reason?: string }} Row
 */
/** @typedef {{ id: string, path: string, line: number }} Claim */

const TITLE = /^((?:\[[A-Z]+\d+(?:, ?[A-Z]+\d+)*\] ?)+)/;

/** The feature IDs in a test file: at the start of string literals, not in comments.
 * @param {string} path @param {string} text @returns {Claim[]} */
export function claimsOf(path, text) {
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  /** @type {Claim[]} */
  const claims = [];
  /** @param {ts.Node} node */
  const visit = (node) => {
    if (ts.isStringLiteralLike(node) || ts.isTemplateHead(node)) {
      const line = source.getLineAndCharacterOfPosition(node.getStart(source)).line + 1;
      for (const id of TITLE.exec(node.text)?.[1]?.match(/[A-Z]+\d+/g) ?? []) claims.push({ id, path, line });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return claims;
}

/** References to unknown features, as lines.
 * @param {readonly Row[]} rows @param {readonly Claim[]} claims @returns {string[]} */
export function unknownClaims(rows, claims) {
  const known = new Set(rows.map((row) => row.id));
  const unknown = claims.filter((claim) => !known.has(claim.id));
  return unknown.map(({ id, path, line }) => `${path}:${line}: unknown feature ${id}`);
}

/** The document: a summary by group, and a table for each group.
 * @param {readonly Row[]} rows @param {readonly Claim[]} claims @returns {string} */
export function featuresDocument(rows, claims) {
  /** @type {Map<string, Set<string>>} */
  const proofs = new Map();
  for (const { id, path } of claims) proofs.set(id, (proofs.get(id) ?? new Set()).add(path));
  const groups = [...new Set(rows.map((row) => row.group))];
  const count = (/** @type {readonly Row[]} */ some) => {
    const proved = some.filter((row) => proofs.has(row.id)).length;
    return `${proved} of ${some.length}`;
  };
  const summary = groups.map((group) => {
    const own = rows.filter((row) => row.group === group);
    const must = own.filter((row) => row.rating === 'must');
    return `| ${group} | ${count(own)} | ${count(must)} |`;
  });
  const total = `| **all** | ${count(rows)} | ${count(rows.filter((row) => row.rating === 'must'))} |`;
  const tables = groups.map((group) => {
    const lines = rows.filter((row) => row.group === group).map((row) => rowLine(row, proofs.get(row.id)));
    return `## ${group}\n\n| ID | Feature | Rating | Proved by |\n|---|---|---|---|\n${lines.join('\n')}\n`;
  });
  const head = ['| Group | Proved | Of those rated must |', '|---|---|---|', ...summary, total].join('\n');
  return `${INTRODUCTION}\n${head}\n\n${tables.join('\n')}`;
}

/** @param {Row} row @param {Set<string> | undefined} paths */
function rowLine(row, paths) {
  const nameOf = (/** @type {string} */ path) => path.replace(/^test\/|(?:\.test)?\.ts$/g, '');
  const links = [...(paths ?? [])].sort().map((path) => `[${nameOf(path)}](../${path})`);
  const name = row.name.replaceAll('|', '\\|');
  return `| ${row.id} | ${name} | ${row.rating} | ${links.join(', ') || (row.reason ?? '-')} |`;
}

const INTRODUCTION = `# Features

Every feature of Apache Mesos 1.11, how much a user would miss it, and the tests that prove it here. Generated from the
titles of the tests by \`npm run features\`; a row without a test counts as absent. Where
each of the message handlers of Mesos' master (B8) and agent (C3) lives here is in [protocol.md](reference/protocol.md).
`;
