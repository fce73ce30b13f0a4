/** Pieces of handwritten programs with values. Descriptor k is the plain resource of kind k. */
import { Op } from '../../../src/allocator/engine/opcodes.js';

/** Defines a resource whose lots follow those of lower numbers. */
export function defineDescriptor(number: number, kind: number, flags = 0, role = -1, unit = 1): number[] {
  return [Op.DEFINE_DESCRIPTOR, number, -1, kind, flags, role, unit, 1, number];
}

export function definePlain(kinds: number): number[] {
  return Array.from({ length: kinds }, (_, kind) => defineDescriptor(kind, kind)).flat();
}

/** A value with plain amounts by kind, and the numbers of further lots. */
export function packed(amounts: readonly number[], ...lots: number[]): number[] {
  const all = [...amounts.flatMap((amount, kind) => (amount > 0 ? [kind, amount] : [])), ...lots];
  return [all.length, ...all];
}

export function setTotal(agent: number, value: readonly number[]): number[] {
  return [Op.SET_AGENT_TOTALS, ...value, 1, agent];
}

/** Releases one value. REQUIRES: nothing is staged. */
export function giveBack(client: number, agent: number, value: readonly number[], isDeclined = false): number[] {
  return [Op.STAGE_VALUE, ...value, Op.STAGE_RETURN, client, agent, 0, Number(isDeclined), Op.RELEASE, 0];
}
