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

/** The document: a summary by group, the features without a test, and a table of the others for each group.
 * @param {readonly Row[]} rows @param {readonly Claim[]} claims @returns {string} */
export function featuresDocument(rows, claims) {
  const proofs = proofsOf(claims);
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
  const untested = rows.filter((row) => !proofs.has(row.id));
  const tables = [
    section('Without a test', 'Rating', untested, ({ rating, reason }) => (reason ? `${rating}; ${reason}` : rating)),
    ...groups.map((group) => {
      const proved = rows.filter((row) => row.group === group && proofs.has(row.id));
      return section(group, 'Proved by', proved, (row) => linkTo(proofs.get(row.id) ?? ''));
    }),
  ];
  const head = ['| Group | Proved | Of those rated must |', '|---|---|---|', ...summary, total].join('\n');
  return `${INTRODUCTION}\n${head}\n\n${tables.join('\n')}`;
}

/** For each feature, the file with the most tests of it.
 * @param {readonly Claim[]} claims @returns {Map<string, string>} */
function proofsOf(claims) {
  const proofs = new Map();
  for (const id of new Set(claims.map((claim) => claim.id))) {
    const paths = claims.flatMap((claim) => (claim.id === id ? [claim.path] : []));
    const testsIn = (/** @type {string} */ path) => paths.filter((other) => other === path).length;
    proofs.set(id, [...new Set(paths)].sort().sort((a, b) => testsIn(b) - testsIn(a))[0]);
  }
  return proofs;
}

/** @param {string} path */
const linkTo = (path) => `[${path.replace(/^test\/|(?:\.test)?\.ts$/g, '')}](../${path})`;

/** @param {string} title @param {string} column @param {readonly Row[]} rows @param {(row: Row) => string} cellOf */
function section(title, column, rows, cellOf) {
  const lines = rows.map((row) => `| ${row.id} | ${row.name.replaceAll('|', '\\|')} | ${cellOf(row)} |\n`);
  return `## ${title}\n\n| ID | Feature | ${column} |\n|---|---|---|\n${lines.join('')}`;
}

const INTRODUCTION = `# Features

This page lists every feature of Apache Mesos 1.11. A feature without a test counts as absent, and its rating says how
much a user would miss it. Each of the others links to the file with most of its tests, whose titles begin with its ID.
\`npm run features\` generates the page.
`;
