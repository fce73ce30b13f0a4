/** Offers as their frameworks get them. */
import type { UnavailabilityMessage } from '../../../protocol/messages/common.js';
import { withConfining } from '../../../protocol/messages/confining-attribute.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import { CACHE, SERIAL, type WithCache } from '../../../protocol/schema/cached-fields.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import type { Agent, AgentFields, Framework, MasterState, Offer } from '../state.js';

/** The fields that depend on an offer's role and resources. Only MULTI_ROLE frameworks are told the role. */
type Allocated = Pick<OfferMessage, 'resources'> & { readonly allocationInfo: OfferMessage['allocationInfo'] };

/** The offers of one OFFERS event. Equal neighbours share their objects, so that encoders can repeat them. */
export function offerMessages(state: MasterState, framework: Framework, offers: readonly Offer[]): OfferMessage[] {
  const isMultiRole = framework.capabilities.has('MULTI_ROLE');
  let allocationInfo: Allocated['allocationInfo'];
  let allocated: Allocated;

  return offers.map((offer, at) => {
    const { role, resources } = offer;
    const previous = at === 0 ? null : offers[at - 1]!;
    const isNewRole = role !== previous?.role;

    if (isNewRole && isMultiRole) allocationInfo = { role };
    if (isNewRole || resources !== previous.resources) {
      allocated = { resources: resourcesToMessages(resources, allocationInfo?.role), allocationInfo };
    }
    return messageOf(state, offer, allocated);
  });
}

export function offerMessage(state: MasterState, offer: Offer): OfferMessage {
  return offerMessages(state, offer.framework, [offer])[0]!;
}

function messageOf(state: MasterState, offer: Offer, { resources, allocationInfo }: Allocated): OfferMessage {
  const { framework, agent, planned } = offer;
  const unavailability = planned?.untilMs === undefined ? agent.unavailability : endOfGap(agent, planned.untilMs);
  const executors = framework.executors.size === 0 ? undefined : agent.executors.get(framework.id);
  const { hostname, url, domain, attributes, cache } = (agent.offerFields ??= fieldsOf(state, agent));
  const message: WithCache<OfferMessage> = {
    id: offer.id,
    frameworkId: framework.id,
    agentId: agent.id,
    hostname,
    url,
    resources,
  };

  // Set the optional fields by assignment, which is several times as fast as object spreads.
  if (domain !== undefined) message.domain = domain;
  if (attributes !== undefined) message.attributes = attributes;
  if (agent.confines && framework.info.runsJobs === true) message.attributes = withConfining(attributes);
  if (executors !== undefined) message.executorIds = [...executors.keys()];
  if (unavailability !== null) message.unavailability = unavailability;
  if (allocationInfo !== undefined) message.allocationInfo = allocationInfo;
  if (offer.gang !== null) message.gang = offer.gang.id;
  if (planned?.request !== undefined) message.request = planned.request;

  if (state.sendsFastForms) {
    message[CACHE] = cache;
    message[SERIAL] = offer.serial;
  }
  return message;
}

function fieldsOf({ offers }: MasterState, agent: Agent): AgentFields {
  const { hostname, domain, attributes } = agent.info;
  return { hostname, url: urlOf(agent), domain, attributes, cache: [offers.prefix] };
}

/**
 * The maintenance window to show in a backfill offer. The offer's tasks must end by `untilMs`, and the framework is
 * told so by a made-up window that begins at that time and has no end. If real maintenance of the agent begins earlier,
 * the real window is returned instead.
 */
function endOfGap({ unavailability }: Agent, untilMs: number): UnavailabilityMessage {
  return unavailability !== null && unavailability.startMs <= untilMs ? unavailability : { startMs: untilMs };
}

export function urlOf(agent: Agent): NonNullable<OfferMessage['url']> {
  const address = { hostname: agent.info.hostname, ip: agent.ip, port: agent.info.port ?? 0 };
  return { scheme: 'http', address, path: '/slave(1)' };
}
