/** Descriptions of frameworks, masters and agents: Mesos' v1 messages with the same names. */
import type { Type } from 'typebox';
import { address, attribute, domainInfo, labels, resourceList } from './common.js';
import {
  agentId,
  flag,
  frameworkId,
  integer,
  list,
  map,
  number,
  object,
  oneOf,
  optional,
  text,
} from '../schema/schema.js';

export const AGENT_CAPABILITIES = [
  'MULTI_ROLE',
  'HIERARCHICAL_ROLE',
  'RESERVATION_REFINEMENT',
  'RESOURCE_PROVIDER',
  'RESIZE_VOLUME',
  'AGENT_OPERATION_FEEDBACK',
  'AGENT_DRAINING',
  'TASK_RESOURCE_LIMITS',
] as const;
export type AgentCapability = (typeof AGENT_CAPABILITIES)[number];

export const quantities = map(number('Amount.', { wrap: 'value' }), 'Amounts by resource name.');

export const offerFilters = map(
  object(
    {
      minAllocatableResources: optional(
        list(object({ quantities }, 'Amounts.'), 'Offers have at least one of these sets.', { wrap: 'quantities' }),
      ),
    },
    'Minimum resources of offers in a role.',
  ),
  'By role.',
);

const selector = object(
  {
    attributeName: optional(text('Name of an attribute.')),
    pseudoattributeType: optional(oneOf(['UNKNOWN', 'HOSTNAME', 'REGION', 'ZONE'], 'A property that every agent has.')),
  },
  'The attribute or property to test.',
);
const withValue = object({ value: text('Value.') }, 'A text to compare with.');
const withRegex = object({ regex: text('Expression in the syntax of RE2.') }, 'A regular expression to match.');
const nothing = object({}, 'No fields.');
const predicate = object(
  {
    exists: optional(nothing),
    notExists: optional(nothing),
    textEquals: optional(withValue),
    textNotEquals: optional(withValue),
    textMatches: optional(withRegex),
    textNotMatches: optional(withRegex),
  },
  'Exactly one of these.',
);

export const roleConstraints = object(
  {
    groups: list(
      object(
        {
          attributeConstraints: optional(
            list(object({ selector, predicate }, 'A constraint.'), 'All of these must hold.'),
          ),
        },
        'A group.',
      ),
      'At least one of these groups must hold.',
    ),
  },
  'Constraints of a role.',
);

export const offerConstraints = object(
  { roleConstraints: optional(map(roleConstraints, 'By role.')) },
  'Offer constraints: the agents whose resources may be offered.',
);
export type OfferConstraintsMessage = Type.Static<typeof offerConstraints>;

export const frameworkInfo = object(
  {
    user: text('Default user of its tasks.'),
    name: text('Name.'),
    id: optional(frameworkId),
    failoverTimeoutSeconds: optional(
      number('How long a disconnected framework and its tasks are kept.', { name: 'failover_timeout', default: 0 }),
    ),
    checkpoint: optional(flag('Its executors and tasks survive a restart of the agent.', { default: false })),
    role: optional(text('Its role, without the capability MULTI_ROLE.')),
    roles: optional(list(text('Role.'), 'Its roles, with the capability MULTI_ROLE.')),
    hostname: optional(text('Host of the scheduler.')),
    principal: optional(text('Principal.')),
    webuiUrl: optional(text('URL of its web UI.')),
    capabilities: optional(
      list(object({ type: text('Name; unknown ones are ignored.', { open: true }) }, 'A capability.'), 'Capabilities.'),
    ),
    labels: optional(labels),
    offerFilters: optional(offerFilters),
    runsJobs: optional(flag('It runs the jobs of a principal. Only the master sets it; calls cannot.')),
    userIsLogin: optional(
      flag('`user` is only a default, which the task user may replace; absent: only root is. Only in calls.'),
    ),
  },
  'A framework.',
);
export type FrameworkInfo = Type.Static<typeof frameworkInfo>;

export const masterInfo = object(
  {
    id: text('Id of the master, new at each start.'),
    ip: integer('IPv4 address, its bytes read as a little-endian number.'),
    port: integer('Port.'),
    pid: optional(text('`master@ip:port`.')),
    hostname: optional(text('Name of the host.')),
    version: optional(text('Version.')),
    address: optional(address),
    domain: optional(domainInfo),
    capabilities: optional(list(object({ type: text('Name.', { open: true }) }, 'A capability.'), 'Capabilities.')),
  },
  'A master.',
);
export type MasterInfo = Type.Static<typeof masterInfo>;

export const agentInfo = object(
  {
    hostname: text('Name of the host.'),
    port: optional(integer('Port.', { default: 5051 })),
    resources: optional(resourceList),
    attributes: optional(list(attribute, 'Attributes.')),
    id: optional(agentId),
    domain: optional(domainInfo),
  },
  'An agent.',
);
export type AgentInfo = Type.Static<typeof agentInfo>;
