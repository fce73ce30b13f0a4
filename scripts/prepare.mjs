/**
 * npm's prepare script, run before packing and after an install in a clone: compiles dist/ if TypeScript is installed,
 * and for a package the rest of its parts. npm also installs a package from a git URL this way.
 */
import { ensureDist } from './lib/dist.mjs';
import { canCompile, ensurePackageParts, preparesPackage } from './lib/package-parts.mjs';

if (canCompile()) await ensureDist();
if (preparesPackage()) await ensurePackageParts();
