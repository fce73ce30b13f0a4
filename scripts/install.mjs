/**
 * npm's install script, for clones and for dependents. Uses a prebuilt addon if it loads, otherwise builds one. Without
 * a compiler it prints a notice and succeeds, because the TypeScript engine needs no build.
 */
import { ensureAddon, prebuiltLoads } from './lib/native.mjs';
import { preparesPackage } from './lib/package-parts.mjs';

// If another script of this folder runs the install (METE_BOOTSTRAP), that script prints the reasons.
const quiet = process.env['METE_BOOTSTRAP'] === '1';
// For a package, prepare.mjs builds the addon while it collects the types.
if (!preparesPackage() && !prebuiltLoads()) ensureAddon({ quiet });
