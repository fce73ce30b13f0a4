/** The attributes that tasks require of an agent, with `--constraint` and `--gpu-model`. `hostname` is its host. */
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { hasModel, modelKey, modelPattern } from '../../../resources/devices.js';

export type AgentFacts = Pick<OfferMessage, 'hostname' | 'attributes'>;

type Wishes = Pick<TaskSpec, 'constraints' | 'anyOf' | 'noneOf' | 'gpuModel'>;

export const GPU_MODEL = modelKey('gpus');

/** The values of an attribute in `anyOf` and `noneOf`. */
export function valuesIn(text: string): string[] {
  return text.split(',');
}

type Group = NonNullable<NonNullable<DemandRequestMessage['constraints']>['groups']>[number];
type Constraint = NonNullable<Group['attributeConstraints']>[number];

function constraintOf(attributeName: string, predicate: Constraint['predicate']): Constraint {
  const selector = attributeName === 'hostname' ? { pseudoattributeType: 'HOSTNAME' as const } : { attributeName };
  return { selector, predicate };
}

/** The fields of a request that state them. An agent must meet all constraints of one group. */
export function requiring(wishes: Wishes): Pick<DemandRequestMessage, 'constraints'> {
  const { constraints = {}, anyOf = {}, noneOf = {}, gpuModel } = wishes;
  const common = Object.entries(constraints).map(([name, value]) => constraintOf(name, { textEquals: { value } }));
  if (gpuModel !== undefined) {
    const regex = modelPattern(gpuModel);
    common.push(constraintOf(GPU_MODEL, { textMatches: { regex } }));
  }
  for (const [name, text] of Object.entries(noneOf)) {
    for (const value of valuesIn(text)) common.push(constraintOf(name, { textNotEquals: { value } }));
  }
  let groups = [common];
  for (const [name, text] of Object.entries(anyOf)) {
    const choices = valuesIn(text).map((value) => constraintOf(name, { textEquals: { value } }));
    groups = groups.flatMap((group) => choices.map((choice) => [...group, choice]));
  }
  if (groups.every((group) => group.length === 0)) return {};
  return { constraints: { groups: groups.map((attributeConstraints) => ({ attributeConstraints })) } };
}

/** Numbers are compared as text, because the master's constraints ignore them. */
export function hasAttributes({ hostname, attributes = [] }: AgentFacts, wishes: Wishes): boolean {
  const { constraints = {}, anyOf = {}, noneOf = {}, gpuModel } = wishes;
  const models = attributes.find(({ name }) => name === GPU_MODEL)?.text ?? '';
  if (gpuModel !== undefined && !hasModel(models, gpuModel)) return false;

  const has = (wanted: string, value: string): boolean => {
    if (wanted === 'hostname') return hostname === value;
    return attributes.some(({ name, text, scalar }) => name === wanted && (text ?? String(scalar)) === value);
  };
  const hasAny = ([name, text]: [string, string]): boolean => valuesIn(text).some((value) => has(name, value));
  const hasAll = Object.entries(constraints).every(([name, value]) => has(name, value));
  return hasAll && Object.entries(anyOf).every(hasAny) && !Object.entries(noneOf).some(hasAny);
}
