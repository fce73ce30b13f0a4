/** Who holds what, as far as a master's messages show it. It imports no code of master or allocator. */
import { add, type Amount, amountOf, fits, nothing, total } from './amount.js';
import { ANSWER_MS, EXCLUSIVE_MS, RESCINDED_MS } from './bounds.js';
import { behaviorOf, type Member, type Play, type Work } from './play.js';

export interface Agent {
  readonly name: string;
  /** The number in its hostname. */
  readonly ordinal: number;
  readonly reservedFor: string | undefined;
  readonly size: Amount;
  /** What no task uses. */
  readonly unused: Amount;
  readonly offers: Set<Offer>;
  /** When an offer or a task has last given resources back. */
  returnedMs: number;
  launchedMs: number;
}

export interface Task extends Amount {
  readonly client: Client;
  readonly agent: Agent;
}

export interface Offer extends Task {
  readonly madeMs: number;
}

/** One task of an ACCEPT. */
export interface Accept extends Task {
  readonly atMs: number;
  /** Whether the call could name all its offers when it arrived, and whether all had to be exclusive. */
  readonly isValid: boolean;
  readonly isExclusive: boolean;
}

interface Refusal {
  readonly atMs: number;
  /** The end of the client's filters on the agent, and of those that are large enough to hide a task's resources. */
  readonly untilMs: number;
  readonly hidesTaskUntilMs: number;
  /** Null if it has used the offer. */
  readonly declined: Amount | null;
}

export class Client {
  /** What each of its tasks needs. */
  readonly task: Amount;
  readonly used = nothing();
  readonly offered = nothing();
  /** The oldest first. */
  readonly offers = new Set<Offer>();
  /** The agents that it has returned since its latest REVIVE. */
  readonly refusals = new Map<Agent, Refusal>();
  /** The times of its launched tasks, used offers, and REVIVEs. */
  readonly launches: number[] = [];
  readonly accepts: number[] = [];
  readonly revives: number[] = [];
  readonly events: { atMs: number; size: number }[] = [];
  lostTasks = 0;
  isSuppressed = true;
  statesDemand = false;
  acceptsGpus = false;
  /** The longest time for which it has kept an offer. */
  longestHoldMs = 0;
  /** Whether it has kept an offer beyond the exclusive time. Offers too small for its launched tasks do not count. */
  hasKeptOffers = false;
  private readonly usesOneAgentIn: number;

  constructor(
    readonly member: Member,
    taskMem: number,
  ) {
    this.task = { cpus: member.cpus, mem: member.cpus * taskMem, gpus: member.gpus ?? 0 };
    this.usesOneAgentIn = behaviorOf(member).usesOneAgentIn ?? 1;
  }

  get isHolder(): boolean {
    return this.longestHoldMs > ANSWER_MS;
  }

  /** The first job that is not wholly launched, with the number of tasks left. It may not have arrived yet. */
  get nextJob(): Work | undefined {
    let count = -this.launches.length;
    for (const job of this.member.work) {
      count += job.count;
      if (count > 0) return { ...job, count };
    }
    return undefined;
  }

  /** Whether reservations and capabilities let the master offer the agent to it. */
  mayGet({ reservedFor = this.member.role, size }: Agent): boolean {
    return reservedFor === this.member.role && (size.gpus === 0 || this.acceptsGpus);
  }

  /** Whether it would launch a task on these resources of the agent. */
  canUse(agent: Agent, amount = agent.unused): boolean {
    return fits(this.task, amount) && agent.ordinal % this.usesOneAgentIn === 0 && this.mayGet(agent);
  }

  offeredOn({ offers }: Agent): Amount {
    return total([...offers].filter(({ client }) => client === this));
  }
}

/** What the master has sent in response to one message or timer. */
export class Step {
  readonly events: Offer[][] = [];
  readonly launched: Task[] = [];
  readonly rescinded: Offer[] = [];
  /** The tasks of ACCEPTs that were launched, or refused. */
  readonly answered: { accept: Accept; isLost: boolean }[] = [];
}

export class Ledger {
  nowMs = 0;
  /** When a task has last started or ended. */
  changedMs = 0;
  readonly clients: Client[];
  readonly agents: Agent[] = [];
  /** The resources of all agents. */
  readonly size = nothing();
  /** Running tasks, and the ACCEPTs of tasks that are neither launched nor refused, by task id. */
  readonly tasks = new Map<string, Task>();
  readonly accepted = new Map<string, Accept>();
  readonly watchers: { step?(step: Step): void; sample?(): void }[] = [];
  /** By connection, and by id. */
  private readonly clientsByKey = new Map<number | string, Client>();
  private readonly agentsByKey = new Map<number | string, Agent>();
  private readonly offers = new Map<string, Offer>();
  /** Rescinded offers that no call has named since. */
  private readonly rescinded = new Map<string, { offer: Offer; atMs: number }>();
  private openStep: Step | null = null;

  constructor(
    readonly play: Play,
    private readonly log?: (atMs: number, line: string) => void,
  ) {
    this.clients = play.members.map((member) => new Client(member, play.taskMem));
  }

  advance(nowMs: number): void {
    this.nowMs = nowMs;
  }

  endStep(): void {
    if (this.openStep === null) return;

    for (const watcher of this.watchers) watcher.step?.(this.openStep);
    this.openStep = null;
  }

  sample(nowMs: number): void {
    this.advance(nowMs);
    for (const client of this.clients) this.noteHolding(client);
    for (const watcher of this.watchers) watcher.sample?.();
  }

  received(link: number, message): void {
    const { type } = message;
    const client = this.clientsByKey.get(link);
    if (type === 'REGISTER_AGENT') this.register(link, message.agentInfo);
    else if (type === 'SUBSCRIBE') this.subscribe(link, message);
    else if (type === 'STATUS_UPDATE') this.update(message.update.status);
    else if (type === 'ACCEPT' || type === 'DECLINE') this.respond(client, message);
    else if (type === 'SUPPRESS' || type === 'REVIVE' || type === 'REQUEST') {
      this.log?.(this.nowMs, `${client.member.name} ${type}`);
      client.isSuppressed = type === 'SUPPRESS';
      if (client.isSuppressed) return;

      client.revives.push(this.nowMs);
      client.refusals.clear();
    }
  }

  sent(link: number, message): void {
    const { type } = message;
    const client = this.clientsByKey.get(link);
    if (type === 'AGENT_REGISTERED') this.agentsByKey.set(message.agentId, this.agentsByKey.get(link));
    else if (type === 'SUBSCRIBED') this.clientsByKey.set(message.frameworkId, client);
    else if (type === 'RUN_TASK') this.launch(message);
    else if (type === 'OFFERS') this.offer(client, message.offers);
    else if (type === 'RESCIND') this.rescind(message.offerId);
    else if (type === 'UPDATE' && this.accepted.has(message.status.taskId)) this.refuse(client, message.status);
  }

  isWaiting({ nextJob }: Client): boolean {
    return nextJob !== undefined && nextJob.atMs <= this.nowMs;
  }

  /** Whether jobs or stated demand wait. */
  get isDemanded(): boolean {
    return this.clients.some((client) => client.statesDemand && this.isWaiting(client));
  }

  /** Whether the master must assume that the client wants offers. */
  wantsOffers(client: Client): boolean {
    return client.statesDemand ? this.isWaiting(client) : !client.isSuppressed;
  }

  /** Whether the offer must be exclusive now. A master may treat others so, too. */
  isExclusive({ client, madeMs }: Offer): boolean {
    if (client.statesDemand) return true;

    this.noteHolding(client);
    return !client.hasKeptOffers && this.nowMs - madeMs < EXCLUSIVE_MS;
  }

  private get step(): Step {
    return (this.openStep ??= new Step());
  }

  private noteHolding(client: Client): void {
    for (const offer of client.offers) {
      const expiryMs = offer.madeMs + EXCLUSIVE_MS;
      client.longestHoldMs = Math.max(client.longestHoldMs, this.nowMs - offer.madeMs);
      if (client.hasKeptOffers || expiryMs > this.nowMs) return;

      client.hasKeptOffers = fits(client.task, offer) || (client.launches[0] ?? Infinity) >= expiryMs;
    }
  }

  private register(link: number, { hostname, resources }): void {
    const ordinal = Number(/\d+/.exec(hostname)[0]);
    const agent = {
      name: `a${ordinal}`,
      ordinal,
      reservedFor: resources[0].reservations?.[0]?.role,
      size: amountOf(resources),
      unused: amountOf(resources),
      offers: new Set<Offer>(),
      returnedMs: 0,
      launchedMs: 0,
    };
    this.agents.push(agent);
    this.agentsByKey.set(link, agent);
    add(this.size, agent.size);
  }

  private subscribe(link: number, { frameworkInfo, suppressedRoles = [] }): void {
    const client =
      this.clients.find(({ member }) => member.name === frameworkInfo.name) ??
      this.clients.find(({ member }) => member.kind === 'jobs');
    const capabilities = frameworkInfo.capabilities.map(({ type }) => type);
    client.isSuppressed = suppressedRoles.length > 0;
    client.statesDemand = capabilities.includes('DEMAND');
    client.acceptsGpus = capabilities.includes('GPU_RESOURCES');
    this.clientsByKey.set(link, client);
    this.log?.(this.nowMs, `${client.member.name} SUBSCRIBE`);
  }

  private offer(client: Client, messages): void {
    const event = messages.map(({ id, agentId, resources }) => {
      const { cpus, mem, gpus } = amountOf(resources);
      const offer = { cpus, mem, gpus, client, agent: this.agentsByKey.get(agentId), madeMs: this.nowMs };
      this.offers.set(id, offer);
      offer.agent.offers.add(offer);
      client.offers.add(offer);
      add(client.offered, offer);
      return offer;
    });
    client.events.push({ atMs: this.nowMs, size: event.length });
    this.step.events.push(event);
    this.log?.(this.nowMs, `OFFERS to ${client.member.name}: ${namesOf(event)}`);
  }

  private remove(id: string): Offer {
    const offer = this.offers.get(id);
    const { client, agent } = offer;
    this.offers.delete(id);
    agent.offers.delete(offer);
    agent.returnedMs = this.nowMs;
    client.offers.delete(offer);
    add(client.offered, offer, -1);
    return offer;
  }

  private respond(client: Client, { type, offerIds, operations = [], filters }): void {
    const { nowMs } = this;
    this.noteHolding(client);
    const open = offerIds.filter((id) => this.offers.has(id)).map((id) => this.remove(id));
    const rescinded = offerIds.flatMap((id) => this.takeRescinded(id) ?? []);
    const offers = type === 'ACCEPT' ? [...open, ...rescinded] : open;
    const tasks = operations.flatMap(({ launch }) => launch.taskInfos);
    const needed = total(tasks.map(({ resources }) => amountOf(resources)));

    const seconds = filters?.refuseSeconds ?? 5;
    const untilMs = nowMs + 1000 * seconds;
    for (const offer of offers) {
      const { agent, cpus } = offer;
      const leftCpus = type === 'ACCEPT' ? total(offers).cpus - needed.cpus : cpus;
      const hidesTaskUntilMs =
        leftCpus >= client.task.cpus ? untilMs : (client.refusals.get(agent)?.hidesTaskUntilMs ?? 0);
      client.refusals.set(agent, {
        atMs: nowMs,
        untilMs,
        hidesTaskUntilMs,
        declined: type === 'DECLINE' ? offer : null,
      });
    }
    this.log?.(nowMs, `${client.member.name} ${type} ${namesOf(offers)}, filter ${seconds} s`);
    if (tasks.length === 0) return;

    const isValid = offers.length === offerIds.length;
    const isExclusive = open.length === offerIds.length && open.every((offer) => this.isExclusive(offer));
    client.accepts.push(nowMs);
    for (const { taskId, agentId, resources } of tasks) {
      const agent = this.agentsByKey.get(agentId);
      this.accepted.set(taskId, { ...amountOf(resources), client, agent, atMs: nowMs, isValid, isExclusive });
    }
  }

  /** The rescinded offer, if a call may still name it. No later call may. */
  private takeRescinded(id: string): Offer | undefined {
    const { offer, atMs } = this.rescinded.get(id) ?? {};
    this.rescinded.delete(id);
    return this.nowMs - atMs <= RESCINDED_MS ? offer : undefined;
  }

  private rescind(id: string): void {
    // The offer of an ACCEPT that waits is judged by the result of that ACCEPT.
    const offer = this.offers.get(id);
    if (offer === undefined) return;

    this.noteHolding(offer.client);
    this.step.rescinded.push(this.remove(id));
    if (!offer.client.statesDemand) this.rescinded.set(id, { offer, atMs: this.nowMs });
    this.log?.(this.nowMs, `RESCIND from ${offer.client.member.name}: ${namesOf([offer])}`);
  }

  private answer(taskId: string, isLost: boolean): void {
    const accept = this.accepted.get(taskId);
    if (this.accepted.delete(taskId)) this.step.answered.push({ accept, isLost });
  }

  private refuse(client: Client, { taskId, state, message }): void {
    client.lostTasks++;
    this.answer(taskId, true);
    this.log?.(this.nowMs, `${state} to ${client.member.name}: ${message}`);
  }

  private launch({ frameworkInfo, task: { taskId, agentId, resources }, more }): void {
    const client = this.clientsByKey.get(frameworkInfo.id);
    const agent = this.agentsByKey.get(agentId);
    const task = { ...amountOf(resources), client, agent };
    const ids = [taskId, ...(more?.taskIds ?? [])];
    for (const id of ids) {
      this.answer(id, false);
      this.tasks.set(id, task);
      client.launches.push(this.nowMs);
    }

    add(client.used, task, ids.length);
    add(agent.unused, task, -ids.length);
    agent.launchedMs = this.nowMs;
    this.changedMs = this.nowMs;
    this.step.launched.push(task);
    this.log?.(this.nowMs, `RUN_TASK of ${client.member.name}: ${ids.length} × ${namesOf([task])}`);
  }

  private update({ taskId, state }): void {
    const task = this.tasks.get(taskId);
    if (state === 'TASK_RUNNING' || task === undefined) return;

    this.tasks.delete(taskId);
    add(task.client.used, task, -1);
    add(task.agent.unused, task);
    task.agent.returnedMs = this.nowMs;
    this.changedMs = this.nowMs;
    this.log?.(this.nowMs, `a task of ${task.client.member.name} ends on ${task.agent.name}`);
  }
}

function namesOf(parts: readonly Task[]): string {
  const names = parts.slice(0, 12).map(({ agent, cpus, gpus }) => `${agent.name}:${cpus}${'+gpu'.repeat(gpus)}`);
  return `${names.join(' ')}${parts.length > names.length ? ` … ${parts.length} in all` : ''}`;
}
