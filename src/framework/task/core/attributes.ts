/** The attributes that tasks require of an agent, with `--constraint` and `--gpu-model`. `hostname` is its host. */
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { hasModel, modelKey, modelPattern } from '../../../resources/devices.js';

export type AgentFacts = Pick<OfferMessage, 'hostname' | 'attributes'>;
type Wishes = Pick<TaskSpec, 'constraints' | 'gpuModel'>;

export const GPU_MODEL = modelKey('gpus');

/** The fields of a request that state them. */
export function requiring({ constraints = {}, gpuModel }: Wishes): Pick<DemandRequestMessage, 'constraints'> {
  const equal = Object.entries(constraints).map(([attributeName, value]) => ({
    selector: attributeName === 'hostname' ? { pseudoattributeType: 'HOSTNAME' as const } : { attributeName },
    predicate: { textEquals: { value } },
  }));
  const ofModel = (gpuModel === undefined ? [] : [gpuModel]).map((model) =>
    ({ selector: { attributeName: GPU_MODEL }, predicate: { textMatches: { regex: modelPattern(model) } } }));
  const attributeConstraints = [...equal, ...ofModel];
  return attributeConstraints.length === 0 ? {} : { constraints: { groups: [{ attributeConstraints }] } };
}

/** Numbers are compared as text, because the master's constraints ignore them. */
export function hasAttributes({ hostname, attributes = [] }: AgentFacts, wishes: Wishes): boolean {
  const { constraints = {}, gpuModel } = wishes;
  const models = (): string => attributes.find(({ name }) => name === GPU_MODEL)?.text ?? '';
  if (gpuModel !== undefined && !hasModel(models(), gpuModel)) return false;
  return Object.entries(constraints).every(([wanted, value]) => {
    if (wanted === 'hostname') return hostname === value;
    return attributes.some(({ name, text, scalar }) => name === wanted && (text ?? String(scalar)) === value);
  });
}
