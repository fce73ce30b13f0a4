/** Parses numbers in the formats of programs and spreadsheets of any locale: `1234.5`, `1.234,5`, `1 234,5`, `1e-3`. */

export type DecimalSign = '.' | ',';

/** The number format of a file. */
export interface NumberStyle {
  /** Null until a number or an option determines it. */
  decimal: DecimalSign | null;
  /**
   * The default for numbers such as `1.234`, which may have a decimal or a thousands separator; null: they are
   * ambiguous.
   */
  readonly assumed: DecimalSign | null;
}

/** Why a text is not a number. */
export type NumberError = 'none' | 'ambiguous' | 'mixed';

const BLANK_GROUPS = /(?<=\d)[\s'’](?=\d{3}(?!\d))/g;

/** Parses a non-negative number. Updates the style if the number determines it. */
export function readNumber(text: string, style: NumberStyle): number | NumberError {
  // Fast path for nearly all numbers of most traces.
  if (!text.includes(',') && (style.decimal === '.' || !text.includes('.'))) {
    const value = Number(text);
    if (value >= 0 && value < Infinity) return text === '' ? 'none' : value;
  }
  const [, digits = '', exponent = ''] = /^([\d.,]+)(e[+-]?\d+)?$/i.exec(text.replace(BLANK_GROUPS, '')) ?? [];
  if (!/\d/.test(digits)) return 'none';
  const decimal = decimalSignOf(digits, style);
  if (decimal === 'none' || decimal === 'ambiguous') return decimal;
  if (decimal !== null) {
    if (style.decimal !== null && style.decimal !== decimal) return 'mixed';
    style.decimal = decimal;
  }
  const grouping = decimal === ',' ? '.' : ',';
  return Number(digits.replaceAll(grouping, '').replace(',', '.') + exponent);
}

/** `1.234` or `1,234`: three digits after the only separator, and a nonzero digit first. */
const AMBIGUOUS = /^[1-9]\d{0,2}[.,]\d{3}$/;

/** Null: the number has no separator. */
function decimalSignOf(digits: string, { decimal, assumed }: NumberStyle): DecimalSign | null | 'none' | 'ambiguous' {
  if (/^\d+$/.test(digits)) return null;
  if (/^\d{1,3}(,\d{3})+\.\d*$|^\d{1,3}(,\d{3}){2,}$/.test(digits)) return '.';
  if (/^\d{1,3}(\.\d{3})+,\d*$|^\d{1,3}(\.\d{3}){2,}$/.test(digits)) return ',';
  if (!/^\d*[.,]\d*$/.test(digits)) return 'none';
  const sign = digits.includes('.') ? '.' : ',';
  if (!AMBIGUOUS.test(digits)) return sign;
  return decimal ?? (assumed === sign ? sign : 'ambiguous');
}
