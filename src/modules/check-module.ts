/**
 * Validates the exports of a module and its command-line options. User errors are found here, in the framework
 * process, before anything is launched.
 */
import { invalid, type MeteError } from '../base/errors.js';
import { type Fields, ownValue } from '../base/fields.js';
import type { AnyModule, OptionSpec, OptionTable, OptionValue } from './definition.js';

const FUNCTIONS = ['split', 'run', 'merge'] as const;
const OPTIONAL_FUNCTIONS = ['start', 'finish', 'format', 'file'] as const;

/**
 * The definition of a module: its default export, or the module itself. `path` is used in error messages. Throws
 * MeteError INVALID_ARGUMENT that names the missing or invalid export.
 */
export function definitionOf(exports: unknown, path: string): AnyModule {
  const named = exports as Fields;
  const module = named['default'] ?? named;
  if (typeof module !== 'object' || module === null) {
    const hint = 'export default defineModule({ name, needs, split, run, merge })';
    throw wrong(path, 'default', module, 'it is not a module', hint);
  }
  const fields = module as Fields;
  if (typeof fields['name'] !== 'string' || !/^[\w.-]{1,100}$/.test(fields['name'])) {
    throw wrong(path, 'name', fields['name'], 'it is not a valid module name', 'use letters, digits, -, _ and .');
  }
  for (const name of FUNCTIONS) {
    if (typeof fields[name] !== 'function') {
      throw wrong(path, name, fields[name], 'it is not a function', `export ${name}, or give it to defineModule`);
    }
  }
  for (const name of OPTIONAL_FUNCTIONS) {
    if (fields[name] === undefined || typeof fields[name] === 'function') continue;
    throw wrong(path, name, fields[name], 'it is not a function', `make ${name} a function or leave it out`);
  }
  checkNeeds(path, fields['needs']);
  checkTable(path, fields['options']);
  return module as AnyModule;
}

function checkNeeds(path: string, needs: unknown): void {
  for (const name of ['cpus', 'memMb']) {
    const amount = (needs as Fields | undefined)?.[name];
    if (typeof amount === 'number' && Number.isFinite(amount) && amount > 0) continue;
    const hint = 'set the resources of one task: needs: { cpus: 1, memMb: 64 }';
    throw wrong(path, `needs.${name}`, amount, 'it is not a positive number', hint);
  }
}

function checkTable(path: string, table: unknown): void {
  if (table === undefined) return;
  for (const [name, spec] of Object.entries(table as Fields)) {
    const { type, default: value } = (spec ?? {}) as Fields;
    const fits =
      type === 'integer'
        ? Number.isSafeInteger(value)
        : type === 'number'
          ? Number.isFinite(value)
          : type === 'text'
            ? typeof value === 'string'
            : type === 'flag' && value === false;
    if (fits) continue;
    const hint = "write { type, default, about }; type: 'integer', 'number', 'text', or 'flag' with the default false";
    throw wrong(path, `options.${name}`, spec, 'its default does not match its type', hint);
  }
}

function wrong(path: string, field: string, value: unknown, reason: string, hint: string): MeteError {
  const explanation = value === undefined ? `missing in ${path}` : reason;
  return invalid(`module export ${field}`, value, explanation, hint);
}

/**
 * The values of a module's options: the given ones (strings from a command line, or values), else the defaults. Throws
 * MeteError INVALID_ARGUMENT for unknown options and invalid values.
 */
export function readOptions(table: OptionTable, given: Readonly<Record<string, unknown>>): Record<string, OptionValue> {
  for (const name of Object.keys(given)) {
    if (Object.hasOwn(table, name)) continue;
    const known = Object.keys(table).map(flagOf).join(', ');
    const hint = known === '' ? 'leave it out' : `use ${known}`;
    throw refusal(
      name,
      given[name],
      'unknown option of this module',
      `${hint}; flags of mete run go before the module`,
    );
  }
  const values: Record<string, OptionValue> = {};
  for (const [name, spec] of Object.entries(table)) {
    // Options may come from a prototype of `given`, except from `Object.prototype`.
    const value = name in Object.prototype ? ownValue(given, name) : given[name];
    values[name] = value === undefined ? spec.default : readOption(name, spec, value);
  }
  return values;
}

function readOption(name: string, spec: OptionSpec, value: unknown): OptionValue {
  switch (spec.type) {
    case 'text':
      if (typeof value === 'string') return value;
      throw refusal(name, value, 'it is not a string', 'give a string');
    case 'flag':
      if (value === true || value === 'true' || value === '') return true;
      if (value === false || value === 'false') return false;
      throw refusal(name, value, 'it is neither true nor false', `use ${flagOf(name)} without a value`);
    case 'integer':
    case 'number': {
      const read = typeof value === 'string' && value.trim() !== '' ? Number(value.replace(/_/g, '')) : value;
      const { min = -Infinity, max = Infinity } = spec;
      const fits = spec.type === 'integer' ? Number.isSafeInteger(read) : Number.isFinite(read);
      const number = read as number;
      if (fits && number >= min && number <= max) return number;
      const kind = spec.type === 'integer' ? 'whole number' : 'number';
      throw refusal(name, value, `it is not a valid ${kind}`, `give a ${kind}${boundsText(min, max)}`);
    }
  }
}

function boundsText(min: number, max: number): string {
  const from = min === -Infinity ? '' : ` from ${min}`;
  return max === Infinity ? from : `${from} to ${max}`;
}

export function flagOf(name: string): string {
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

function refusal(name: string, value: unknown, reason: string, hint: string): MeteError {
  return invalid(flagOf(name), value, reason, hint);
}
