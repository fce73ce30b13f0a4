/** Gives bundled functions the text that they have in their files. Code sends it to browsers, or reads its parameters. */

/** Begins the statement that function-marks.ts puts into a function. Its key and its range in that text follow. */
export const TEXT_MARK = 'mete-text:';

const MARK = new RegExp(String.raw`"${TEXT_MARK}(\w+):(\d+):(\d+)";`, 'g');
/** Functions without a mark, such as those of packages, may call the helper by which the bundler keeps names. */
const NAME_CALL = /(?<=[ ([])(?<!function )__name\d*\(/g;
const NAME_HELPER = '((named, value) => Object.defineProperty(named, "name", { value, configurable: true }))(';

/** By key, the outermost functions in base64. Bundles add them. */
const meteTexts = new Map<string, string>();

function originalOf(text: string): string {
  // The range of a function includes those of the functions in it.
  const marks = text.includes(TEXT_MARK) ? [...text.matchAll(MARK)] : [];
  const [[, key = '', from, to] = []] = marks.sort((a, b) => Number(a[2]) - Number(b[2]));

  const outermost = meteTexts.get(key);
  if (outermost !== undefined) return Buffer.from(outermost, 'base64').toString().slice(Number(from), Number(to));
  return text.includes('__name') ? text.replace(NAME_CALL, NAME_HELPER) : text;
}

/** Call it before a bundle is imported. */
export function useOriginalTexts(): void {
  if ('meteTexts' in globalThis) return;

  Object.assign(globalThis, { meteTexts });
  const native = Reflect.get(Function.prototype, 'toString');
  const toString = new Proxy(native, { apply: (target, code: unknown) => originalOf(target.call(code)) });
  Object.defineProperty(Function.prototype, 'toString', { value: toString });
}
