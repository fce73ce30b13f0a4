/**
 * Families of agents as a slow program: the twin of src/allocator/agents/families.ts, of which it imports nothing.
 * An agent is `{ cpus, mem, hasGpus }`, and a task `{ cpus, mem }`.
 */

function ratioOf({ cpus, mem }) {
  if (mem === 0) return 2 ** -60;
  return cpus === 0 ? 2 ** 60 : mem / cpus;
}

/** Divides distinct, ascending ratios. A family spans at most 25 %, and the next begins at least 10 % above its start. */
function divide(ratios) {
  if (ratios.length === 0) return [];

  const cuts = ratios
    .map((ratio, at) => ({ length: at + 1, ratio, next: ratios[at + 1] ?? Infinity }))
    .filter(({ ratio, next }) => ratio <= ratios[0] * 1.25 && next >= ratios[0] * 1.1);
  const widest = Math.max(...cuts.map(({ ratio, next }) => next / ratio));
  const { length } = cuts.find(({ ratio, next }) => next / ratio === widest);
  return [ratios.slice(0, length), ...divide(ratios.slice(length))];
}

/** The families, `{ ratio, agents }`, by ascending ratio. */
export function familiesOf(agents) {
  const ratios = [...new Set(agents.map(ratioOf))].sort((a, b) => a - b);
  return divide(ratios).map((own) => ({
    ratio: Math.sqrt(own[0] * own.at(-1)),
    agents: agents.filter((agent) => own.includes(ratioOf(agent))),
  }));
}

/** The families in the order in which a task tries them. */
export function nearestFamilies(families, task) {
  const distanceOf = ({ ratio }) => Math.max(ratio / ratioOf(task), ratioOf(task) / ratio);
  return families.toSorted((a, b) => distanceOf(a) - distanceOf(b) || a.ratio - b.ratio);
}

/** Whether few have about as many cpus, or as much memory: one, under a twentieth, or up to four and under a fifth. */
export function isRareAndLarge(agent, agents) {
  const others = agents.filter(({ hasGpus }) => !hasGpus);
  const isRareIn = (name) => {
    const { length } = others.filter((other) => 1.5 * other[name] >= agent[name]);
    return length < others.length && (length === 1 || (length <= 4 ? 5 : 20) * length < others.length);
  };
  return !agent.hasGpus && (isRareIn('cpus') || isRareIn('mem'));
}

/** Whether running and waiting work, which `needs` these amounts, is enough for families to count. */
export function isLoaded(needs, total) {
  return ['cpus', 'mem'].some((name) => total[name] > 0 && 2 * needs[name] >= total[name]);
}
