/** The documents of a release: its section of the changelog, and the provenance of its package. */
import { createHash } from 'node:crypto';

const VERSION = /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-[0-9A-Za-z-]+(?:\.[0-9A-Za-z-]+)*)?$/;
const UNRELEASED = '## [Unreleased]\n';

/** Throws unless `wanted` is a version, and not below `current`. @param {string} wanted @param {string} current */
export function checkVersion(wanted, current) {
  const [next, now] = [wanted, current].map((version) => VERSION.exec(version));
  if (!next || !now) throw new Error(`"${wanted}" is not a version; give one such as 0.2.0 or 0.2.0-rc.1`);
  const differences = [1, 2, 3].map((part) => Number(next[part]) - Number(now[part]));
  // A release comes after its release candidates.
  const order = differences.find(Boolean) ?? Number(next[4] === undefined) - Number(now[4] === undefined);
  if (order < 0) throw new Error(`${wanted} is below the current version ${current}`);
}

/** Makes the unreleased changes the section of a version.
 * @param {string} changelog @param {string} version @param {string} date as 2026-12-31
 * @returns {{ changelog: string, notes: string }} */
export function cutChangelog(changelog, version, date) {
  if (changelog.includes(`\n## [${version}]`)) throw new Error(`CHANGELOG.md already has version ${version}`);
  const [head, rest] = changelog.split(UNRELEASED);
  const notes = rest?.split(/^## /m)[0]?.trim() ?? '';
  if (!/^- /m.test(notes)) throw new Error(`CHANGELOG.md has no changes below "${UNRELEASED.trim()}"`);
  return { changelog: `${head}${UNRELEASED}\n## [${version}] - ${date}\n${rest}`, notes: `${notes}\n` };
}

/** @param {string} algorithm @param {Uint8Array} bytes */
export function digestOf(algorithm, bytes) {
  return createHash(algorithm).update(bytes).digest('hex');
}

/**
 * @typedef {object} Build
 * @property {string} version
 * @property {Uint8Array} packed
 * @property {string} repository its URL
 * @property {string} commit
 * @property {Uint8Array} lockFile
 * @property {Record<string, string>} tools versions by name
 */

/** An unsigned in-toto statement with SLSA provenance: which sources and tools made the package.
 * @param {Build} build */
export function provenanceOf({ version, packed, repository, commit, lockFile, tools }) {
  const script = `${repository}#scripts/release.mjs`;
  return {
    _type: 'https://in-toto.io/Statement/v1',
    subject: [{ name: `pkg:npm/mete@${version}`, digest: { sha512: digestOf('sha512', packed) } }],
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        buildType: script,
        externalParameters: { version },
        internalParameters: tools,
        resolvedDependencies: [
          { uri: `${repository}@refs/tags/v${version}`, digest: { gitCommit: commit } },
          { name: 'package-lock.json', digest: { sha256: digestOf('sha256', lockFile) } },
        ],
      },
      runDetails: { builder: { id: script } },
    },
  };
}
