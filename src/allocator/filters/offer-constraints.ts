/**
 * Offer constraints: which agents a framework wants to be offered, per role.
 *
 * The JSON form is that of Mesos' v1 scheduler API: `role_constraints` maps a role to groups; an agent passes if at
 * least one group passes, and a group passes if all of its constraints do. A constraint is a predicate on an attribute
 * of the agent (the first one of that name) or on its host name, region or zone. Text predicates let through attributes
 * that are not text; what is absent fails `exists`, `text_equals`, `text_matches` and passes the negations. Regular
 * expressions are those of RE2, match the whole text in linear time, and are bounded as Mesos bounds them (see
 * offer-constraints-cost.ts). A role without constraints excludes nothing. A compiled filter never changes.
 */
import { RE2JS } from 're2js';
import { MeteError } from '../../base/errors.js';
import type { Attribute } from '../../resources/attributes.js';
import { instructionBudget, programSize } from './offer-constraints-cost.js';

/** Limits of regular expressions, as in Mesos' flags `--offer_constraints_re2_max_…`. */
export interface OfferConstraintLimits {
  /** Memory in which RE2 could compile an expression, in bytes. Default 4096. */
  readonly re2MaxMemBytes?: number;
  /** Size of the program RE2 would make, in instructions. Default 100. */
  readonly re2MaxProgramSize?: number;
}

/** The properties of an agent that constraints can test. */
export interface ConstrainedAgent {
  readonly hostname: string;
  readonly attributes: readonly Attribute[];
  readonly domain: { readonly region: string; readonly zone: string } | null;
}

/** Compiled offer constraints of one framework. */
export interface OfferConstraintsFilter {
  /** The roles that have constraints, in the order given. */
  readonly roles: readonly string[];
  /** Whether the constraints of `role` exclude `agent`. */
  isAgentExcluded(role: string, agent: ConstrainedAgent): boolean;
}

export const DEFAULT_RE2_MAX_MEM_BYTES = 4096;
export const DEFAULT_RE2_MAX_PROGRAM_SIZE = 100;

/** A predicate on an attribute, with its results if the attribute is absent, is not text, or is text. */
interface Predicate {
  readonly ofAbsent: boolean;
  readonly ofOther: boolean;
  readonly ofText: (text: string) => boolean;
}

type Constraint = (agent: ConstrainedAgent) => boolean;
type Group = readonly Constraint[];
type Fields = Readonly<Record<string, unknown>>;
type Bounds = Required<OfferConstraintLimits>;

/**
 * Compiles offer constraints from their JSON form (`{}` constrains nothing).
 * Throws MeteError INVALID_OFFER_CONSTRAINTS that names the offending field: a role without groups, a group without
 * constraints, a missing or unknown selector or predicate, an expression that is malformed or beyond the limits.
 */
export function compileOfferConstraints(json: unknown, limits: OfferConstraintLimits = {}): OfferConstraintsFilter {
  const bounds = boundsOf(limits);
  const fields = objectOf(json, 'offer_constraints', ['role_constraints']);
  const byRole = new Map<string, readonly Group[]>();
  const roleConstraints = fields['role_constraints'];
  if (roleConstraints !== undefined) {
    for (const [role, value] of Object.entries(objectOf(roleConstraints, 'role_constraints'))) {
      byRole.set(role, compileRole(value, `role_constraints.${role}`, bounds));
    }
  }
  return {
    roles: [...byRole.keys()],
    isAgentExcluded: (role, agent) => {
      const groups = byRole.get(role);
      return groups !== undefined && isExcludedBy(groups, agent);
    },
  };
}

/**
 * Compiles the constraints of one role (the JSON of RoleConstraints) to a function that says whether they exclude an
 * agent. Throws the same errors as `compileOfferConstraints`; `field` is the prefix of field names in them.
 */
export function compileRoleConstraints(
  json: unknown,
  field: string,
  limits: OfferConstraintLimits = {},
): (agent: ConstrainedAgent) => boolean {
  const groups = compileRole(json, field, boundsOf(limits));
  return (agent) => isExcludedBy(groups, agent);
}

/** Returns `compileRoleConstraints` bound to these limits. */
export function constraintCompiler(
  limits: OfferConstraintLimits | undefined,
): (json: unknown, field: string) => (agent: ConstrainedAgent) => boolean {
  return (json, field) => compileRoleConstraints(json, field, limits);
}

function boundsOf(limits: OfferConstraintLimits): Bounds {
  return {
    re2MaxMemBytes: limits.re2MaxMemBytes ?? DEFAULT_RE2_MAX_MEM_BYTES,
    re2MaxProgramSize: limits.re2MaxProgramSize ?? DEFAULT_RE2_MAX_PROGRAM_SIZE,
  };
}

function isExcludedBy(groups: readonly Group[], agent: ConstrainedAgent): boolean {
  return !groups.some((group) => group.every((constraint) => constraint(agent)));
}

function compileRole(value: unknown, field: string, bounds: Bounds): Group[] {
  const groups = listOf(objectOf(value, field, ['groups'])['groups'], `${field}.groups`, 'omit the role instead');
  return groups.map((group, i) => {
    const path = `${field}.groups[${i}]`;
    const constraints = listOf(
      objectOf(group, path, ['attribute_constraints'])['attribute_constraints'],
      `${path}.attribute_constraints`,
      'omit the group; to accept every agent, omit the role',
    );
    return constraints.map((c, j) => compileConstraint(c, `${path}.attribute_constraints[${j}]`, bounds));
  });
}

function compileConstraint(value: unknown, field: string, bounds: Bounds): Constraint {
  const constraint = objectOf(value, field, ['selector', 'predicate']);
  const select = compileSelector(constraint['selector'], `${field}.selector`);
  const predicate = compilePredicate(constraint['predicate'], `${field}.predicate`, bounds);
  return (agent) => {
    const selected = select(agent);
    if (selected === ABSENT) return predicate.ofAbsent;
    return selected === OTHER ? predicate.ofOther : predicate.ofText(selected);
  };
}

const ABSENT = Symbol('absent');
const OTHER = Symbol('not text');
type Selected = string | typeof ABSENT | typeof OTHER;
type Selector = (agent: ConstrainedAgent) => Selected;

const PSEUDO_ATTRIBUTES: ReadonlyMap<unknown, Selector> = new Map<unknown, Selector>([
  ['HOSTNAME', (agent) => agent.hostname],
  ['REGION', (agent) => agent.domain?.region ?? ABSENT],
  ['ZONE', (agent) => agent.domain?.zone ?? ABSENT],
]);

function compileSelector(value: unknown, field: string): Selector {
  const [kind, argument] = onlyField(value, field, ['attribute_name', 'pseudoattribute_type']);
  if (kind === 'pseudoattribute_type') {
    const pseudo = PSEUDO_ATTRIBUTES.get(argument);
    if (pseudo !== undefined) return pseudo;
    throw invalid(`${field}.${kind}`, argument, 'unknown pseudo-attribute', 'use HOSTNAME, REGION or ZONE');
  }
  const name = checkedText(argument, `${field}.${kind}`);
  return (agent) => {
    const attribute = agent.attributes.find((a) => a.name === name);
    if (attribute === undefined) return ABSENT;
    return attribute.type === 'TEXT' ? attribute.text : OTHER;
  };
}

type Compile = (argument: unknown, field: string, bounds: Bounds) => Predicate;

/** The predicates, each with its results for absent attributes, for those that are not text, and for text. */
const PREDICATES: Readonly<Record<string, Compile>> = {
  exists: (argument, field) => {
    objectOf(argument, field, []);
    return { ofAbsent: false, ofOther: true, ofText: () => true };
  },
  not_exists: (argument, field) => {
    objectOf(argument, field, []);
    return { ofAbsent: true, ofOther: false, ofText: () => false };
  },
  text_equals: (argument, field) => {
    const value = parameter(argument, field, 'value');
    return { ofAbsent: false, ofOther: true, ofText: (text) => text === value };
  },
  text_not_equals: (argument, field) => {
    const value = parameter(argument, field, 'value');
    return { ofAbsent: true, ofOther: true, ofText: (text) => text !== value };
  },
  text_matches: (argument, field, bounds) => {
    const matches = compileRegex(parameter(argument, field, 'regex'), `${field}.regex`, bounds);
    return { ofAbsent: false, ofOther: true, ofText: matches };
  },
  text_not_matches: (argument, field, bounds) => {
    const matches = compileRegex(parameter(argument, field, 'regex'), `${field}.regex`, bounds);
    return { ofAbsent: true, ofOther: true, ofText: (text) => !matches(text) };
  },
};

function compilePredicate(value: unknown, field: string, bounds: Bounds): Predicate {
  const [kind, argument] = onlyField(value, field, Object.keys(PREDICATES));
  return PREDICATES[kind]!(argument, `${field}.${kind}`, bounds);
}

/** Compiles a regular expression that must match the whole text, within the bounds. */
function compileRegex(regex: string, field: string, bounds: Bounds): (text: string) => boolean {
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(regex);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : 'it does not compile';
    throw invalid(field, regex, `not a regular expression of RE2: ${why}`, 'use the syntax of RE2', cause);
  }
  const { re2MaxMemBytes, re2MaxProgramSize } = bounds;
  const size = programSize(compiled);
  if (size > instructionBudget(re2MaxMemBytes)) {
    const reason = `RE2 could not compile it within ${re2MaxMemBytes} bytes`;
    throw invalid(field, regex, reason, 'use a shorter expression or fewer repetitions');
  }
  if (size > re2MaxProgramSize) {
    const reason = `too complex: program size ${size} is larger than ${re2MaxProgramSize}`;
    throw invalid(field, regex, reason, 'use a shorter expression or fewer repetitions');
  }
  return (text) => compiled.testExact(text);
}

/** The one text parameter of a predicate. */
function parameter(argument: unknown, field: string, name: string): string {
  return checkedText(objectOf(argument, field, [name])[name], `${field}.${name}`);
}

function checkedText(value: unknown, field: string): string {
  if (typeof value === 'string') return value;
  throw invalid(field, value, value === undefined ? 'it is missing' : 'it is not a string', 'give a string');
}

/** The name and value of the only field of an object, which must be one of `known`. */
function onlyField(value: unknown, field: string, known: readonly string[]): [string, unknown] {
  const hint = `give exactly one of ${known.join(', ')}`;
  if (value === undefined) throw invalid(field, value, 'it is missing', hint);
  const entries = Object.entries(objectOf(value, field)).filter(([, v]) => v !== undefined);
  const unknown = entries.find(([name]) => !known.includes(name));
  if (unknown !== undefined) throw invalid(`${field}.${unknown[0]}`, unknown[1], 'no such field is known', hint);
  if (entries.length !== 1) throw invalid(field, value, `${entries.length} fields are set`, hint);
  return entries[0]!;
}

/** Checks that a value is a non-empty list, and returns it. */
function listOf(value: unknown, field: string, hintEmpty: string): readonly unknown[] {
  if (!Array.isArray(value)) {
    throw invalid(field, value, value === undefined ? 'it is missing' : 'it is not a list', 'give a list');
  }
  if (value.length === 0) throw invalid(field, value, 'it is empty and would exclude every agent', hintEmpty);
  return value as readonly unknown[];
}

/** Checks that a value is a JSON object, and returns it. If `known` is given, other fields are rejected. */
function objectOf(value: unknown, field: string, known?: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalid(field, value, value === undefined ? 'it is missing' : 'it is not an object', 'give a JSON object');
  }
  const fields = value as Fields;
  const unknown = known === undefined ? undefined : Object.keys(fields).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const hint = known!.length === 0 ? 'leave it out' : `only ${known!.join(', ')} may be set`;
    throw invalid(`${field}.${unknown}`, fields[unknown], 'no such field is known', hint);
  }
  return fields;
}

function invalid(field: string, value: unknown, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_OFFER_CONSTRAINTS', { field, value, reason, hint, cause });
}
