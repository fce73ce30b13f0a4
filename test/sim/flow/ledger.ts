/** Who holds what, as far as a master's messages show it. It imports no code of master or allocator. */
import { MEM_PER_CPU, type Member, type Play } from './play.js';

export interface Amount {
  cpus: number;
  mem: number;
}

export interface Agent {
  readonly name: string;
  readonly reservedFor: string | undefined;
  readonly used: Amount;
  readonly offers: Set<Offer>;
  /** When an offer or a task has last given resources back. */
  returnedMs: number;
  /** When a held offer of it was last rescinded. */
  rescindedMs?: number;
}

export interface Offer extends Amount {
  readonly client: Client;
  readonly agent: Agent;
  readonly madeMs: number;
}

export class Client {
  readonly used: Amount = { cpus: 0, mem: 0 };
  readonly offered: Amount = { cpus: 0, mem: 0 };
  /** The oldest first. */
  readonly offers = new Set<Offer>();
  /** Since its latest REVIVE: when it last returned each agent, and when its filters end. */
  readonly refusals = new Map<Agent, { atMs: number; untilMs: number }>();
  /** The times of its launched tasks, used offers, REVIVEs, and rescinded offers. */
  readonly launches: number[] = [];
  readonly accepts: number[] = [];
  readonly revives: number[] = [];
  readonly rescinds: number[] = [];
  readonly events: { atMs: number; size: number }[] = [];
  /** The cpus of its tasks and offers at each sample. */
  readonly heldCpus: number[] = [];
  isSuppressed = true;
  statesDemand = false;
  /** The longest time for which it has kept an offer. */
  longestHoldMs = 0;

  constructor(readonly member: Member) {}
}

/** What the master has sent within one millisecond. */
export interface Moment {
  readonly events: Offer[][];
  readonly rescinded: Offer[];
}

/** A check that follows a play. */
export interface Watcher {
  /** The ledger still has the offer. */
  beforeRescind?(offer: Offer): void;
  after?(moment: Moment): void;
  sample?(): void;
}

function amountOf(resources): Amount {
  const amount = { cpus: 0, mem: 0 };
  for (const { name, scalar } of resources) if (name in amount) amount[name] += scalar;
  return amount;
}

function add(sum: Amount, { cpus, mem }: Amount, sign = 1): void {
  sum.cpus += sign * cpus;
  sum.mem += sign * mem;
}

function namesOf(offers: readonly Offer[]): string {
  const names = offers.slice(0, 12).map(({ agent, cpus }) => `${agent.name}:${cpus}`);
  return `${names.join(' ')}${offers.length > names.length ? ` … ${offers.length} in all` : ''}`;
}

export class Ledger {
  nowMs = 0;
  readonly clients: Client[];
  readonly agents = new Map<string, Agent>();
  readonly watchers: Watcher[] = [];
  private readonly byLink = new Map<number, Client>();
  private readonly byId = new Map<string, Client>();
  private readonly registering = new Map<number, Agent>();
  private readonly offers = new Map<string, Offer>();
  private readonly tasks = new Map<string, Amount & Pick<Offer, 'client' | 'agent'>>();
  private moment: Moment = { events: [], rescinded: [] };

  constructor(
    readonly play: Play,
    private readonly log?: (atMs: number, line: string) => void,
  ) {
    this.clients = play.members.map((member) => new Client(member));
  }

  advance(nowMs: number): void {
    const { moment } = this;
    if (nowMs > this.nowMs && moment.events.length + moment.rescinded.length > 0) {
      for (const watcher of this.watchers) watcher.after?.(moment);
      this.moment = { events: [], rescinded: [] };
    }
    this.nowMs = nowMs;
  }

  sample(nowMs: number): void {
    this.advance(nowMs);
    for (const client of this.clients) {
      const [oldest] = client.offers;
      client.longestHoldMs = Math.max(client.longestHoldMs, nowMs - (oldest?.madeMs ?? nowMs));
      client.heldCpus.push(client.used.cpus + client.offered.cpus);
    }
    for (const watcher of this.watchers) watcher.sample?.();
  }

  received(link: number, message): void {
    const client = this.byLink.get(link);
    if (message.type === 'REGISTER_AGENT') this.register(link, message.agentInfo);
    else if (message.type === 'SUBSCRIBE') this.subscribe(link, message);
    else if (message.type === 'STATUS_UPDATE') this.update(message.update.status);
    else if (message.type === 'ACCEPT' || message.type === 'DECLINE') this.respond(client, message);
    else if (['SUPPRESS', 'REVIVE', 'REQUEST'].includes(message.type)) {
      this.log?.(this.nowMs, `${client.member.name} ${message.type}, waiting: ${this.waitingTasks(client)}`);
      client.isSuppressed = message.type === 'SUPPRESS';
      if (client.isSuppressed) return;

      client.revives.push(this.nowMs);
      client.refusals.clear();
    }
  }

  sent(link: number, message): void {
    const client = this.byLink.get(link);
    if (message.type === 'AGENT_REGISTERED') this.agents.set(message.agentId, this.registering.get(link));
    else if (message.type === 'SUBSCRIBED') this.byId.set(message.frameworkId, client);
    else if (message.type === 'RUN_TASK') this.launch(message);
    else if (message.type === 'OFFERS') this.offer(client, message.offers);
    else if (message.type === 'RESCIND') this.rescind(message.offerId);
  }

  waitingTasks({ member, launches }: Client): number {
    return member.work.reduce((sum, { atMs, count }) => sum + (atMs <= this.nowMs ? count : 0), -launches.length);
  }

  /** Whether the master can know that the client waits. */
  asks(client: Client): boolean {
    return client.statesDemand ? this.waitingTasks(client) > 0 : !client.isSuppressed && client.revives.length > 0;
  }

  /** Whether neither a reservation nor a filter that the client has set keeps the agent from it. */
  mayHave({ member, refusals }: Client, agent: Agent): boolean {
    return (agent.reservedFor ?? member.role) === member.role && (refusals.get(agent)?.untilMs ?? -1) < this.nowMs;
  }

  /** Whether its own limit, or the guarantee of another role, may keep resources from the client. */
  isBoundByQuota({ member }: Client): boolean {
    return Object.entries(this.play.roles).some(
      ([name, role]) => (name === member.role ? role.limit : role.guarantee) > 0,
    );
  }

  /** Neither used nor offered. */
  freeCpus({ used, offers }: Agent): number {
    let cpus = this.play.agentCpus - used.cpus;
    for (const offer of offers) cpus -= offer.cpus;
    return cpus;
  }

  /** The cpus that the limit of its role leaves a client, beside tasks and offers. */
  cpusBelowLimit({ member: { role } }: Client): number {
    const own = this.clients.filter(({ member }) => member.role === role);
    return own.reduce(
      (left, { used, offered }) => left - used.cpus - offered.cpus,
      this.play.roles[role]?.limit ?? Infinity,
    );
  }

  /**
   * The weighted dominant share, in cpus, by which DRF compares two clients. It includes only the part of
   * outstanding offers that tasks could use.
   */
  share(client: Client, rival: Client, change: Amount = { cpus: 0, mem: 0 }): number {
    const { role } = client.member;
    const own = role === rival.member.role ? [client] : this.clients.filter(({ member }) => member.role === role);
    const sum = { ...change };
    const open = { cpus: 0, mem: 0 };
    for (const { used, offered } of own) {
      add(sum, used);
      add(open, offered);
    }

    const usable = Math.min(open.cpus, open.mem / MEM_PER_CPU);
    return (Math.max(sum.cpus, sum.mem / MEM_PER_CPU) + usable) / (this.play.roles[role]?.weight ?? 1);
  }

  private register(link: number, { resources }): void {
    this.registering.set(link, {
      name: `a${this.registering.size}`,
      reservedFor: resources[0].reservations?.[0]?.role,
      used: { cpus: 0, mem: 0 },
      offers: new Set(),
      returnedMs: 0,
    });
  }

  private subscribe(link: number, { frameworkInfo, suppressedRoles = [] }): void {
    const client =
      this.clients.find(({ member }) => member.name === frameworkInfo.name) ??
      this.clients.find(({ member }) => member.kind === 'jobs');
    client.isSuppressed = suppressedRoles.length > 0;
    client.statesDemand = frameworkInfo.capabilities.some(({ type }) => type === 'DEMAND');
    this.byLink.set(link, client);
  }

  private offer(client: Client, messages): void {
    const event = messages.map(({ id, agentId, resources }) => {
      const { cpus, mem } = amountOf(resources);
      const offer = { cpus, mem, client, agent: this.agents.get(agentId), madeMs: this.nowMs };
      this.offers.set(id, offer);
      offer.agent.offers.add(offer);
      client.offers.add(offer);
      add(client.offered, offer);
      return offer;
    });
    client.events.push({ atMs: this.nowMs, size: event.length });
    this.moment.events.push(event);
    this.log?.(this.nowMs, `OFFERS to ${client.member.name}: ${namesOf(event)}`);
  }

  private remove(id: string): Offer {
    const offer = this.offers.get(id);
    const { client, agent, madeMs } = offer;
    this.offers.delete(id);
    agent.offers.delete(offer);
    agent.returnedMs = this.nowMs;
    client.offers.delete(offer);
    client.longestHoldMs = Math.max(client.longestHoldMs, this.nowMs - madeMs);
    add(client.offered, offer, -1);
    return offer;
  }

  private respond(client: Client, { type, offerIds, filters }): void {
    const { nowMs } = this;
    const offers = offerIds.filter((id) => this.offers.has(id)).map((id) => this.remove(id));
    const seconds = filters?.refuseSeconds ?? 5;
    const refusal = { atMs: nowMs, untilMs: nowMs + 1000 * seconds };
    for (const { agent } of offers) client.refusals.set(agent, refusal);
    if (type === 'ACCEPT') client.accepts.push(nowMs);
    this.log?.(nowMs, `${client.member.name} ${type} ${namesOf(offers)}, filter ${seconds} s`);
  }

  private rescind(id: string): void {
    const offer = this.offers.get(id);
    this.log?.(this.nowMs, `RESCIND from ${offer.client.member.name}: ${namesOf([offer])}`);
    for (const watcher of this.watchers) watcher.beforeRescind?.(offer);
    offer.client.rescinds.push(this.nowMs);
    this.moment.rescinded.push(this.remove(id));
  }

  private launch({ frameworkInfo, task: { taskId, agentId, resources }, more }): void {
    const { cpus, mem } = amountOf(resources);
    const task = { cpus, mem, client: this.byId.get(frameworkInfo.id), agent: this.agents.get(agentId) };
    for (const id of [taskId, ...(more?.taskIds ?? [])]) {
      this.tasks.set(id, task);
      task.client.launches.push(this.nowMs);
      add(task.client.used, task);
      add(task.agent.used, task);
    }
  }

  private update({ taskId, state }): void {
    const task = this.tasks.get(taskId);
    if (state === 'TASK_RUNNING' || task === undefined) return;

    this.tasks.delete(taskId);
    add(task.client.used, task, -1);
    add(task.agent.used, task, -1);
    task.agent.returnedMs = this.nowMs;
    this.log?.(this.nowMs, `a task of ${task.client.member.name} ends on ${task.agent.name}`);
  }
}
