/** The candidate agents of one scan. No resources become free during a scan, so the lists stay valid until its end. */
import { cached } from '../../../base/cached.js';
import { sumOfSections } from '../cluster/sections.js';
import type { TaskClass, Host } from '../model.js';

/** A list of agents that may be incomplete: `extend` appends the next one to `known`, and is false if none is left. */
interface Source {
  readonly known: readonly Host[];
  extend(): boolean;
}

const NO_MORE = (): boolean => false;

/** The list of all agents is divided only once, since it is replaced whenever an agent changes. */
const byFamily = cached((hosts: readonly Host[]) => Map.groupBy(hosts, ({ family }) => family));

/**
 * The agents of `sources` that pass the filter `isSelected`, in the order in which they are tried. The filter runs
 * lazily, because the first agent usually fits if the cluster has free capacity. On a full cluster, `mayFit` rejects
 * most requests without a search, because they need more than any one agent has free.
 */
export class Candidates {
  /** The agents that have passed the filter so far. */
  readonly known: Host[] = [];
  /** The index of the source that is being read, and how many of its agents have been examined. */
  private source = 0;
  private examined = 0;
  /**
   * For each resource, an upper bound of the free amount on any one candidate agent. Null until `tighten` is called.
   */
  private most: number[] | null = null;
  private starts = -1;
  private bySize: Map<string, Candidates> | null = null;
  private byOrder: Map<string, Candidates> | null = null;
  private families: Map<number, Candidates> | null = null;

  private constructor(
    private readonly kinds: number,
    private readonly sources: readonly Source[],
    private readonly isSelected: (host: Host) => boolean,
  ) {}

  static among(kinds: number, hosts: readonly Host[], isSelected: (host: Host) => boolean): Candidates {
    return new Candidates(kinds, [{ known: hosts, extend: NO_MORE }], isSelected);
  }

  get hosts(): readonly Host[] {
    while (this.extend());
    return this.known;
  }

  /** Appends the next agent that passes the filter to `known`; false if none is left. */
  extend(): boolean {
    for (; this.source < this.sources.length; this.source++, this.examined = 0) {
      const source = this.sources[this.source]!;
      while (this.examined < source.known.length || source.extend()) {
        const host = source.known[this.examined++]!;
        if (!this.isSelected(host)) continue;

        this.known.push(host);
        return true;
      }
    }
    return false;
  }

  /**
   * The same agents, family by family in this order; unchanged if it is null. Equal orders share the result, and all
   * orders share the work of the filter. REQUIRES: the list was made by `among`.
   */
  inFamilyOrder(order: readonly number[] | null): Candidates {
    if (order === null) return this;

    this.byOrder ??= new Map();
    const key = order.join();
    const known = this.byOrder.get(key);
    if (known !== undefined) return known;

    const families = (this.families ??= this.divide());
    const sources = order.filter((family) => families.has(family)).map((family) => families.get(family)!);
    const ordered = new Candidates(this.kinds, sources, () => true);
    this.byOrder.set(key, ordered);
    return ordered;
  }

  private divide(): Map<number, Candidates> {
    const families = new Map<number, Candidates>();
    for (const [family, hosts] of byFamily(this.sources[0]!.known))
      families.set(family, Candidates.among(this.kinds, hosts, this.isSelected));
    return families;
  }

  /** The agents with enough free resources for one task. Classes with equal task sizes share the result. */
  withEnoughFor({ sizeKey, kinds, least }: TaskClass): Candidates {
    this.bySize ??= new Map();
    const known = this.bySize.get(sizeKey);
    if (known !== undefined) return known;

    const hasEnoughFree = ({ free }: Host): boolean =>
      least.every((need, i) => sumOfSections(free, kinds![i]!, this.kinds) >= need);
    const selected = new Candidates(this.kinds, [this], hasEnoughFree);
    this.bySize.set(sizeKey, selected);
    return selected;
  }

  /** Recomputes the largest free amounts on any candidate agent (`most`), if tasks have started since the last call. */
  tighten(starts: number): void {
    if (starts === this.starts) return;

    this.starts = starts;
    this.most = new Array<number>(this.kinds).fill(0);
    for (const { free } of this.hosts) {
      for (let kind = 0; kind < this.kinds; kind++)
        this.most[kind] = Math.max(this.most[kind]!, sumOfSections(free, kind, this.kinds));
    }
  }

  mayFit({ kinds, least }: TaskClass): boolean {
    if (this.most === null) return true;

    for (let i = 0; i < least.length; i++) if (least[i]! > this.most[kinds![i]!]!) return false;
    return true;
  }
}
