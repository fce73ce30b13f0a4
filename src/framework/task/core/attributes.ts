/** The attributes that tasks require of an agent, with `--constraint` and `--gpu-model`. `hostname` is its host. */
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { hasModel, modelKey, modelPattern } from '../../../resources/devices.js';

export type AgentFacts = Pick<OfferMessage, 'hostname' | 'attributes'>;

interface Wishes extends Pick<TaskSpec, 'constraints' | 'gpuModel'> {
  /**
   * A gang needs agents whose GPUs all match `gpuModel`. The master does not count the GPUs of each model, so on
   * another agent a rank could wait for its GPU while its peers run.
   */
  readonly gang?: boolean;
}

export const GPU_MODEL = modelKey('gpus');

/** The fields of a request that state them. */
export function requiring({ constraints = {}, gpuModel, gang }: Wishes): Pick<DemandRequestMessage, 'constraints'> {
  const equal = Object.entries(constraints).map(([attributeName, value]) => ({
    selector: attributeName === 'hostname' ? { pseudoattributeType: 'HOSTNAME' as const } : { attributeName },
    predicate: { textEquals: { value } },
  }));
  const patterns = gpuModel === undefined ? [] : [modelPattern(gpuModel, gang === true ? 'every' : 'some')];
  const ofModel = patterns.map((regex) =>
    ({ selector: { attributeName: GPU_MODEL }, predicate: { textMatches: { regex } } }));
  const attributeConstraints = [...equal, ...ofModel];
  return attributeConstraints.length === 0 ? {} : { constraints: { groups: [{ attributeConstraints }] } };
}

/** Numbers are compared as text, because the master's constraints ignore them. */
export function hasAttributes({ hostname, attributes = [] }: AgentFacts, wishes: Wishes): boolean {
  const { constraints = {}, gpuModel, gang } = wishes;
  if (gpuModel !== undefined) {
    const models = (attributes.find(({ name }) => name === GPU_MODEL)?.text ?? '').split(',');
    const matching = models.filter((model) => hasModel(model, gpuModel));
    if (matching.length < (gang === true ? models.length : 1)) return false;
  }
  return Object.entries(constraints).every(([wanted, value]) => {
    if (wanted === 'hostname') return hostname === value;
    return attributes.some(({ name, text, scalar }) => name === wanted && (text ?? String(scalar)) === value);
  });
}
