/** Shows the checker messages that a test has chosen, so that it can see what no real master sends. */
import { startChecks, type Verdict } from './judge.js';
import { CLUSTER, member } from './known-plays.js';
import { Ledger } from './ledger.js';
import { MEM_PER_CPU, type Play } from './play.js';

const LINKS = { a: 101, b: 102 };

type Name = keyof typeof LINKS;

function resourcesOf(cpus: number, role?: string) {
  return [
    { name: 'cpus', scalar: cpus, reservations: role === undefined ? [] : [{ role }] },
    { name: 'mem', scalar: cpus * MEM_PER_CPU },
  ];
}

/** The frameworks `a` and `b` have roles of their own, and tasks of one cpu. There is one agent with four. */
export class ScriptedMaster {
  readonly verdict: Verdict;
  private readonly ledger: Ledger;
  private readonly checks;
  private lastId = 0;

  constructor(changes: Partial<Play> = {}) {
    const members = Object.keys(LINKS).map((name) => member('plain', [], { name, role: name }));
    const play = { ...CLUSTER, agents: 1, firstOffers: 1, members, ...changes };
    const ledger = new Ledger(play);
    this.ledger = ledger;
    ({ verdict: this.verdict, checks: this.checks } = startChecks(ledger));

    const reservations = [...Array(play.agents), ...(play.reservedFor === undefined ? [] : [play.reservedFor])];
    for (const [i, role] of reservations.entries()) {
      ledger.received(i, {
        type: 'REGISTER_AGENT',
        agentInfo: { hostname: `agent${i}`, resources: resourcesOf(4, role) },
      });
      ledger.sent(i, { type: 'AGENT_REGISTERED', agentId: `agent${i}` });
    }
    for (const [name, link] of Object.entries(LINKS)) {
      ledger.received(link, { type: 'SUBSCRIBE', frameworkInfo: { name, capabilities: [] } });
      ledger.sent(link, { type: 'SUBSCRIBED', frameworkId: name });
    }
    this.wait(100);
  }

  /** The messages since the previous wait are one step of the master. */
  wait(ms: number): void {
    this.ledger.endStep();
    this.ledger.sample(this.ledger.nowMs + ms);
  }

  end(): void {
    for (const check of this.checks) check.end?.();
  }

  offer(name: Name, cpus = 4) {
    const offer = { name, id: `offer${++this.lastId}`, agentId: 'agent0', resources: resourcesOf(cpus) };
    this.ledger.sent(LINKS[name], { type: 'OFFERS', offers: [offer] });
    return offer;
  }

  /** An offer that is kept until it need not be exclusive. */
  oldOffer(name: Name, cpus = 4) {
    const offer = this.offer(name, cpus);
    this.wait(11_000);
    return offer;
  }

  rescind({ name, id }): void {
    this.ledger.sent(LINKS[name], { type: 'RESCIND', offerId: id });
  }

  decline({ name, id }): void {
    this.ledger.received(LINKS[name], { type: 'DECLINE', offerIds: [id] });
  }

  accept({ name, id, agentId }, cpus: number) {
    const task = { name, taskId: `task${++this.lastId}`, agentId, resources: resourcesOf(cpus) };
    this.ledger.received(LINKS[name], {
      type: 'ACCEPT',
      offerIds: [id],
      operations: [{ launch: { taskInfos: [task] } }],
    });
    return task;
  }

  launch(task): void {
    this.ledger.sent(0, { type: 'RUN_TASK', frameworkInfo: { id: task.name }, task });
  }

  drop({ name, taskId }): void {
    this.ledger.sent(LINKS[name], { type: 'UPDATE', status: { taskId, state: 'TASK_DROPPED' } });
  }
}
