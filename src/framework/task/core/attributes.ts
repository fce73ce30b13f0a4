/** The attributes that tasks require of an agent, as `--constraint rack=r1` gives them. `hostname` is its host. */
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';

export type RequiredAttributes = Readonly<Record<string, string>>;

/** The fields of a request that state them. */
export function requiring(required: RequiredAttributes = {}): Pick<DemandRequestMessage, 'constraints'> {
  const attributeConstraints = Object.entries(required).map(([attributeName, value]) => ({
    selector: attributeName === 'hostname' ? { pseudoattributeType: 'HOSTNAME' as const } : { attributeName },
    predicate: { textEquals: { value } },
  }));
  return attributeConstraints.length === 0 ? {} : { constraints: { groups: [{ attributeConstraints }] } };
}

/** Numbers are compared as text, because the master's constraints ignore them. */
export function hasAttributes({ hostname, attributes = [] }: OfferMessage, required: RequiredAttributes = {}): boolean {
  return Object.entries(required).every(([wanted, value]) => {
    if (wanted === 'hostname') return hostname === value;
    return attributes.some(({ name, text, scalar }) => name === wanted && (text ?? String(scalar)) === value);
  });
}
