/**
 * fast-check with a fixed seed, so that every run of the tests checks the same values. `METE_SEED` chooses another one:
 * `METE_SEED=$RANDOM npm test` looks for new faults.
 */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['METE_SEED'] ?? 1) });

export { fc as default };
