/**
 * `npm test` tries only a few seeds of each costly random test. `npm run test:more` runs each file that imports this one
 * again with all of them, and so does a run of files by name.
 */

const HAS_ALL_SEEDS = process.env['METE_FEW_SEEDS'] !== '1';

/** How many of `all` seeds to try: in `npm test` a tenth, but at least three. */
export function seedCount(all: number): number {
  return HAS_ALL_SEEDS ? all : Math.min(all, Math.max(3, Math.ceil(all / 10)));
}
