/**
 * Finds the first client, in the order of the sorters, that can take a step of a dry run. Twin of
 * native/core/first_client.
 */
import { drawSalt } from '../../base/mix32.js';
import type { EngineOptions } from './engine.js';
import { NodeState } from './opcodes.js';
import { Shuffles } from './shuffle.js';
import type { EngineTables } from './tables.js';

/** The part of a dry run used here. Once `canStep` is false for a client, it must stay false until the next `begin`. */
interface Steps {
  canStep(client: number): boolean;
}

/**
 * The first `count` children of a sorter node, below which no client can take a step. `last` is the last of these
 * children.
 */
interface Skipped {
  readonly count: number;
  readonly last: number;
}

type Tree = 'roles' | 'frameworks';

export const NO_CLIENT = -1;

export class FirstClient {
  private readonly skipped = new Map<number, Skipped>();
  private readonly shuffles = new Shuffles();
  private salt = 0;

  constructor(
    private readonly tables: EngineTables,
    private readonly options: EngineOptions,
    private readonly steps: Steps,
  ) {}

  begin(): void {
    if (this.skipped.size > 0) this.skipped.clear();
  }

  /** Returns the first client that can take a step, or `NO_CLIENT`. Random sorters derive their order from the salt. */
  find(salt: number): number {
    this.salt = salt;
    return this.options.randomRoles ? this.drawBelow(0, 'roles', 0) : this.firstBelow(0, 'roles');
  }

  private firstBelow(parent: number, tree: Tree): number {
    const { forest, ready } = this.tables;
    const children = forest.children(parent);
    const count = forest.childCount(parent);

    // Resume after the children that the last search skipped. A step moves only one child, so if the last skipped child
    // is still in its position, the children before it are too.
    const skipped = this.skipped.get(parent);
    const from = skipped !== undefined && children[skipped.count - 1] === skipped.last ? skipped.count : 0;

    for (let i = ready.next(parent, children, from); i < count; i = ready.next(parent, children, i + 1)) {
      const client = this.firstAt(children[i]!, tree);
      if (client === NO_CLIENT) continue;

      if (i > from) this.skipped.set(parent, { count: i, last: children[i - 1]! });
      return client;
    }
    return NO_CLIENT;
  }

  private drawBelow(root: number, tree: Tree, treeSalt: number): number {
    const shuffle = this.shuffles.start(this.tables.forest, root, drawSalt(this.salt, 0, treeSalt));
    for (let node = shuffle.next(); node >= 0; node = shuffle.next()) {
      const client = this.tables.ready.maySkip(node) ? NO_CLIENT : this.firstAt(node, tree);
      if (client !== NO_CLIENT) return client;
    }
    return NO_CLIENT;
  }

  private firstAt(node: number, tree: Tree): number {
    const { forest, roles } = this.tables;
    if (tree === 'frameworks') {
      const client = roles.clientAt(node);
      return client >= 0 && this.steps.canStep(client) ? client : NO_CLIENT;
    }
    if (forest.state[node] === NodeState.INTERNAL) return this.firstBelow(node, tree);

    const role = roles.roleAt(node);
    const root = role < 0 ? -1 : roles.frameworkRoot[role]!;
    if (!forest.isRoot(root)) return NO_CLIENT;
    if (this.options.randomFrameworks) return this.drawBelow(root, 'frameworks', roles.treeSalt[role]!);
    return this.firstBelow(root, 'frameworks');
  }
}
