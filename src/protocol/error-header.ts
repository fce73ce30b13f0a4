/** The header with the facts of an error response, as JSON. The body stays the plain text that Mesos' clients expect. */
import type { ErrorFacts } from '../base/error-facts.js';

const ERROR_HEADER = 'mete-error';

/** Clients limit the size of all headers to 16 KiB. */
const TEXT_LENGTH = 400;

const TYPES: Readonly<Record<keyof ErrorFacts, 'string' | 'number' | 'boolean'>> = {
  kind: 'string',
  acl: 'string',
  principal: 'string',
  priority: 'number',
  isRevoked: 'boolean',
  field: 'string',
  value: 'string',
  cause: 'string',
  hint: 'string',
};

export function errorHeader(facts: ErrorFacts = {}): Record<string, string> {
  const cut = (_key: string, value: unknown): unknown =>
    typeof value === 'string' ? value.slice(0, TEXT_LENGTH) : value;
  // The value of a header must be printable ASCII.
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return { [ERROR_HEADER]: JSON.stringify(facts, cut).replace(/[^\x20-\x7e]/g, escape) };
}

/** The facts of an error response. Fields of an unknown name or type are ignored. */
export function factsOfResponse(headers: Readonly<Record<string, unknown>>): ErrorFacts {
  const header = headers[ERROR_HEADER];
  if (typeof header !== 'string') return {};

  try {
    const fields = Object.entries(JSON.parse(header) as object);
    return Object.fromEntries(fields.filter(([name, value]) => typeof value === TYPES[name as keyof ErrorFacts]));
  } catch {
    return {};
  }
}
