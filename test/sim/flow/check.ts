/** What a check is, and the names of all breaches and exemptions. */
import type { Gatherers } from './gatherers.js';
import type { Client, Ledger, Step } from './ledger.js';

export const BREACHES = {
  'allocated-twice': 'tasks use more than their agent has, or the reservation of another role',
  'over-limit': 'a launch takes a role beyond its limit',
  'guarantee-taken': 'a launch takes what the guarantee of another role needs',
  'impossible-offer': 'the offers of one framework have more than tasks leave of the agent',
  'offers-beyond-quota': 'the offers of one framework have more than limits and guarantees leave it',
  'exclusive-overlap': 'exclusive offers have the same resources',
  'exclusive-lost': 'an exclusive offer is rescinded, or its ACCEPT waits or fails',
  'late-answer': 'an ACCEPT waits for more than 10 s',
  'needless-loss': 'a task on open or recently rescinded offers is lost, although it fits',
  'needless-rescind': 'an offer is rescinded, although no task has taken its resources',
  'gathering-broken': 'a framework loses an offer while it gathers its fair share',
  'starved-by-holding': 'a task waits for an unused agent that others hold',
  'starved-by-declining': 'a task waits for an unused agent that no framework holds',
  'long-wait': "a job waits much longer than under Mesos' flow",
  'slow-on-average': "the mean or median wait of many jobs is longer than under Mesos' flow",
  'rare-events': "a framework has no offer for much longer than under Mesos' flow",
  'filter-ignored': 'a framework gets resources that it has declined, before its filter ends',
  'small-event': 'an event has fewer than --first-offers agents, although more are free',
  'reserved-last': 'a framework gets other agents before its reserved one',
  'split-events': "a framework never sees as many agents together as under Mesos' flow",
  'over-budget': 'the master makes more offers than the budget allows',
  'few-offers': "a cluster within the budget gets fewer offers than under Mesos' flow",
  'unfair-share': 'a framework with endless work has less than DRF gives it',
};

/** Reasons for which a breach does not count. */
export const EXEMPTIONS = {
  'stuck-under-mesos': "the job does not start under Mesos' flow either",
  budget: 'the budget delays the agents that the job needs',
  'no-room': 'earlier tasks have left no room',
  'own-filters': "the framework's own filters hide the agents",
  'own-fragments': 'the framework holds enough, but does not combine offers',
  'exclusive-offers': 'the agents are in exclusive offers of a holder',
  'whole-event': 'the job needs many agents in one event',
  'late-answers': 'the framework takes 10 s or more for an answer, and has lost offers to quicker ones',
  gathering: 'another framework gathers its fair share, for a bounded time',
  'never-asked': 'the framework needs an agent that a guarantee keeps, but sends neither demand nor REVIVE',
  'taken-by-gathering': 'the offer or task overlaps an offer that another framework gathers',
  'smaller-share': 'a gathered offer is also made to others, because a client with a smaller share has none',
  'many-clients': 'the small event has an equal part of the agents and of the budget',
  holding: 'the client keeps earlier offers, and its small event has an equal part of the agents',
  'partly-declined': 'the event lacks an agent of which the client keeps one part, and has declined the other',
  'kept-for-demand': 'a part of an agent is kept for stated demand',
};

export type BreachName = keyof typeof BREACHES;
export type Exemption = keyof typeof EXEMPTIONS;

export interface Context {
  readonly ledger: Ledger;
  readonly gatherers: Gatherers;
  readonly report: (check: BreachName, client: Client, text: string) => void;
  readonly exempt: (reason: Exemption, client: Client) => void;
  /**
   * The median of a figure over runs of the play under Mesos' flow. `isEnough` must be monotonic: the runs end as soon
   * as they show that it holds for the median, and the result is then a figure for which it holds.
   */
  readonly underMesos: (figure: (mesos: Ledger) => number, isEnough: (value: number) => boolean) => number;
}

/** A check follows a play, and may keep it going until it can judge. */
export type Check = (context: Context) => {
  step?(step: Step): void;
  sample?(): void;
  isUndecided?(): boolean;
  end?(): void;
};
