/**
 * Content negotiation by the rules of Mesos (libprocess): types are case-insensitive; `Accept` supports wildcards and
 * `q=0`; other weights are ignored. Unlike Mesos, parameters of Content-Type are accepted and ignored.
 */

/** The Content-Type without parameters, in lower case; null if it is absent. */
export function contentTypeOf(headers: Readonly<Record<string, string>>): string | null {
  const given = headers['content-type'];
  if (given === undefined) return null;

  const end = given.indexOf(';');
  return (end < 0 ? given : given.slice(0, end)).trim().toLowerCase();
}

/**
 * Whether an `Accept` header allows a type (in lower case); an absent header allows all. An exact type takes precedence
 * over `application/*`, and that over the full wildcard.
 */
export function accepts(accept: string | undefined, type: string): boolean {
  if (accept === undefined) return true;
  const items = accept
    .replace(/[ \t]/g, '')
    .toLowerCase()
    .split(',')
    .map((item) => item.split(';'));
  for (const range of [type, `${type.slice(0, type.indexOf('/'))}/*`, '*/*']) {
    const item = items.find(([name]) => name === range);
    if (item !== undefined) return !item.some(isExcluding);
  }
  return false;
}

/** Whether a weight is zero or not a number. */
function isExcluding(parameter: string): boolean {
  return /^q=./.test(parameter) && !(Number(parameter.slice(2)) > 0);
}

/** The first accepted type; null if there is none. */
export function negotiate<T extends string>(accept: string | undefined, types: readonly T[]): T | null {
  return types.find((type) => accepts(accept, type)) ?? null;
}
