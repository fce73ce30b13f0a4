/** Stated demand in scenarios: `3*cpus:1;mem:64` for each request. */
import type { DemandMessage, DemandRequestMessage } from '../../protocol/messages/demand.js';
import { parseResources } from '../../resources/parse-text.js';
import { quantitiesToRecord } from '../../resources/quantities.js';

/** Throws MeteError for invalid resources. */
export function parseRequest(text: string): DemandRequestMessage {
  const [, count = '1', resources = ''] = /^(?:(\d+)\*)?(.*)$/.exec(text) ?? [];
  return { resources: quantitiesToRecord(parseResources(resources).scalarQuantities()), count: Number(count) };
}

/** The amounts and the number of tasks; the text has nothing else of a request. */
export function requestText({ resources, count = 1 }: DemandRequestMessage): string {
  const amounts = Object.entries(resources).map(([name, amount]) => `${name}:${amount}`);
  return `${count}*${amounts.join(';')}`;
}

/** ` waits for 3*cpus:1;mem:64`, with the role if it is not `*`; '' without a demand. */
export function demandSummary(demand: DemandMessage | undefined): string {
  if (demand === undefined) return '';
  const roles = Object.entries(demand).map(([role, requests]) => {
    const texts = requests.length === 0 ? ['nothing'] : requests.map(requestText);
    return `${texts.join(' ')}${role === '*' ? '' : ` in ${role}`}`;
  });
  return ` waits for ${roles.join(', ')}`;
}
