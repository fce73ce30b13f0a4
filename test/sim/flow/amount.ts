/** The checker's own arithmetic. */

export interface Amount {
  cpus: number;
  mem: number;
  gpus: number;
}

export function nothing(): Amount {
  return { cpus: 0, mem: 0, gpus: 0 };
}

export function amountOf(resources): Amount {
  const amount = nothing();
  for (const { name, scalar } of resources) if (name in amount) amount[name] += scalar;
  return amount;
}

export function add(to: Amount, { cpus, mem, gpus }: Amount, times = 1): Amount {
  to.cpus += times * cpus;
  to.mem += times * mem;
  to.gpus += times * gpus;
  return to;
}

export function total(amounts: readonly Amount[]): Amount {
  return amounts.reduce((all, amount) => add(all, amount), nothing());
}

export function fits(part: Amount, whole: Amount): boolean {
  return part.cpus <= whole.cpus && part.mem <= whole.mem && part.gpus <= whole.gpus;
}

export function sum(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0);
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1];
}
