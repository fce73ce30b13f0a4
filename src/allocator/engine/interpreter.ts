/**
 * Executes engine programs (see `opcodes.ts`): hands each operation to its handler. A bad operation throws a
 * RangeError; operations before it have been executed. Twin of native/core/interpreter.
 */
import { AGENT_OPERATIONS } from './agent-operations.js';
import { CLIENT_OPERATIONS } from './client-operations.js';
import type { Cycle } from './cycle.js';
import { LEDGER_OPERATIONS } from './ledger-operations.js';
import { type Handler, Operands } from './operands.js';
import { SORTER_OPERATIONS } from './sorter-operations.js';
import type { StagedReturns } from './staged-returns.js';
import type { EngineTables } from './tables.js';

const HANDLERS: Handler[] = [];
for (const [opcode, handler] of [
  ...SORTER_OPERATIONS,
  ...CLIENT_OPERATIONS,
  ...AGENT_OPERATIONS,
  ...LEDGER_OPERATIONS,
]) {
  HANDLERS[opcode] = handler;
}

export class Interpreter {
  private readonly operands: Operands;

  constructor(tables: EngineTables, cycle: Cycle, kinds: number) {
    this.operands = new Operands(tables, cycle, kinds);
  }

  get returns(): StagedReturns {
    return this.operands.returns;
  }

  apply(ops: Float64Array, length: number): void {
    if (!Number.isInteger(length) || length < 0 || length > ops.length) {
      throw new RangeError(`program length ${length} is not within the operation buffer of ${ops.length}`);
    }
    const { operands } = this;
    operands.start(ops, length);
    while (!operands.atEnd) {
      const handler = HANDLERS[operands.opcode()];
      if (handler === undefined) operands.fail('is not an operation');
      else handler(operands);
    }
  }
}
