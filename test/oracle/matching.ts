/** The matching of tasks to families (docs/internals/allocator/families.md): who takes the next step, and where. */
import { isForTasks } from './demand.js';
import { familiesOf, isLoaded, isRareAndLarge, nearestFamilies } from './families.js';

function sizesOf(state) {
  return state.agentsInOrder().map((agent) => {
    const firm = agent.total.nonRevocable();
    return { agent, cpus: firm.get('cpus'), mem: firm.get('mem'), hasGpus: agent.total.get('gpus') > 0 };
  });
}

export function areFamiliesInUse(cycle): boolean {
  const { state } = cycle;
  if (cycle.divisible.length === 0 || familiesOf(sizesOf(state)).length < 2) return false;

  const total = Object.fromEntries(state.roleSorter.totals);
  const needs = { cpus: 0, mem: 0, ...Object.fromEntries(state.roleSorter.allocationQuantities(null)) };
  for (const client of cycle.allWaiting(0).filter(({ framework, role }) => framework.demands.has(role))) {
    const open = cycle.openTasks(client, null);
    client.framework.demands.get(client.role).forEach(({ resources }, i) => {
      for (const name of ['cpus', 'mem'])
        if (resources.get(name) <= total[name]) needs[name] += open[i] * resources.get(name);
    });
  }
  return isLoaded(needs, total);
}

export class Matching {
  private readonly pieces = [];
  private readonly searches = new Map();
  private readonly portOwners = new Map();
  /** The families of each tier: the usual agents, the rare and large ones, and those with GPUs. */
  private readonly tiers;
  private steps = 0;

  /** `agents` are in the order of the stage. `takeStep` books a step, and returns its tasks, or null. */
  constructor(
    private readonly cycle,
    private readonly agents,
    private readonly takeStep,
  ) {
    const sizes = sizesOf(cycle.state);
    const tierOf = (size) => (size.hasGpus ? 2 : Number(isRareAndLarge(size, sizes)));
    this.tiers = [0, 1, 2].map((tier) =>
      familiesOf(sizes).map((family) => {
        const members = family.agents.filter((size) => tierOf(size) === tier).map(({ agent }) => agent);
        return {
          ratio: family.ratio,
          agents: agents.filter((agent) => members.includes(agent)),
          taskRatios: [],
          isFamily: true,
        };
      }),
    );
  }

  /** Returns the pieces, `{ client, agent, tasks }`, in the order of their first steps. */
  run(stage, salt, mayServe) {
    const { cycle } = this;
    const mostGrants = cycle.state.settings.offersPerRun - cycle.grants;

    while (stage === 2 || cycle.requiredHeadroom.size > 0) {
      const waiting = cycle.allWaiting((salt + this.steps) | 0).map((client) => this.searchOf(client));
      const searching = waiting.filter(({ isOver }) => !isOver);
      const laterPieces = this.pieces.length - new Set(this.pieces.map(({ client }) => client)).size;
      if (!searching.some(({ isDivisible }) => isDivisible) || laterPieces >= mostGrants) break;

      const [search] = searching;
      const hasStepped =
        mayServe(search.client.role) && (search.isDivisible ? this.placeTask(search) : this.takeAgent(search));
      search.isOver = !hasStepped || (search.demand !== undefined && search.left.every((tasks) => tasks === 0));
    }
    return this.pieces;
  }

  private searchOf(client) {
    const { cycle, searches } = this;
    const key = `${client.role} ${client.framework.id}`;
    if (!searches.has(key)) {
      const demand = client.framework.demands.get(client.role);
      const open = demand === undefined ? [] : cycle.openTasks(client, null);
      const isDivisible = cycle.divisible.includes(client);
      const untried = isDivisible ? demand.map((request) => this.placesFor(client, request)) : [...this.agents];
      searches.set(key, { client, demand, isDivisible, open, left: [...open], untried, last: null, isOver: false });
    }
    return searches.get(key);
  }

  /** The groups of agents in the order in which the request tries them, each with those that it has not tried. */
  private placesFor({ framework, role }, { resources }) {
    const task = { cpus: resources.get('cpus') ?? 0, mem: resources.get('mem') ?? 0 };
    const ratio = task.mem === 0 ? 2 ** -60 : task.cpus === 0 ? 2 ** 60 : task.mem / task.cpus;
    const isReserved = (lot) =>
      lot.descriptor.reservedRole !== null && isForTasks(lot) && resources.has(lot.descriptor.name);
    const all = { ratio, agents: this.agents, taskRatios: [] };
    const reserved = { ...all, admits: (agent) => agent.available.allocatableTo(role).lots.some(isReserved) };
    const families = framework.declinedRoles.has(role)
      ? [all]
      : this.tiers.flatMap((tier) => nearestFamilies(tier, task));

    // A request with ports tries the groups twice: first only the agents whose ports no other client has got.
    const hasPorts = (agent) =>
      agent.total.lots.some(({ descriptor }) => descriptor.type !== 'SCALAR' && resources.has(descriptor.name));
    const laps = this.cycle.state.agentsInOrder().some(hasPorts) ? [true, false] : [false];
    const placeOf = (family, seeksFreePorts) => {
      return { family, ratio, seeksFreePorts, untouched: [...family.agents], any: [...family.agents] };
    };
    return laps.flatMap((lap) => [reserved, ...families].map((family) => placeOf(family, lap)));
  }

  private takeAgent(search) {
    while (search.untried.length > 0) if (this.stepOn(search, search.untried.shift(), search.left)) return true;
    return false;
  }

  private placeTask(search) {
    return search.untried.some((places, i) => {
      const size = Math.min(search.left[i], 1 + Math.floor((search.open[i] - search.left[i]) / 256));
      const most = search.left.map((_, j) => (j === i ? size : 0));

      for (; size > 0 && places.length > 0; places.shift()) {
        if (!this.placeInFamily(search, search.demand[i], places[0], most, search.left[i])) continue;

        places[0].family.taskRatios.push(places[0].ratio);
        places[0].family.hasWide ||= this.fillsAgent(search.demand[i], 3);
        return true;
      }
      return false;
    });
  }

  private fillsAgent({ resources }, tasks) {
    const { agents, roleSorter } = this.cycle.state;
    return ['cpus', 'mem'].some(
      (name) => tasks * (resources.get(name) ?? 0) * agents.size > roleSorter.totals.get(name),
    );
  }

  private placeInFamily(search, request, { family, ratio, seeksFreePorts, untouched, any }, most, left) {
    const stepOn = (agent) => {
      if (seeksFreePorts && (this.portOwners.get(agent) ?? search) !== search) return false;
      if (family.admits?.(agent) === false || !this.stepOn(search, agent, most)) return false;

      if (seeksFreePorts) this.portOwners.set(agent, search);
      return true;
    };
    if (family.agents.includes(search.last) && stepOn(search.last)) return true;

    const ratios = [ratio, ...family.taskRatios];
    const areComplementary = ratios.some((one) => one < family.ratio) && ratios.some((one) => one > family.ratio);
    const isShared = family.isFamily && (areComplementary || family.hasWide || this.fillsAgent(request, 3));
    const prefersUntouched = !isShared && this.fillsAgent(request, left);
    while (untouched.length > 0 && prefersUntouched) {
      const agent = untouched.shift();
      if (!this.pieces.some((piece) => piece.agent === agent) && stepOn(agent)) return true;
    }

    while (any.length > 0) if (stepOn(any.shift())) return true;
    return false;
  }

  private stepOn(search, agent, most) {
    const { client } = search;
    const own = this.pieces.filter((piece) => piece.client === client);
    const earlier = own.find((piece) => piece.agent === agent);
    if (earlier === undefined && own.length >= this.cycle.state.windows.roomOf(client.framework, client.role))
      return false;

    const tasks = this.takeStep(client, agent, most, earlier === undefined);
    if (tasks === null) return false;

    const piece = earlier ?? { client, agent, tasks: tasks.map(() => 0) };
    if (earlier === undefined) this.pieces.push(piece);
    tasks.forEach((count, i) => {
      piece.tasks[i] += count;
      search.left[i] -= count;
    });
    search.last = agent;
    this.steps++;
    return true;
  }
}
