/** A simulated leader election: the first candidate leads until it withdraws or its session expires. */

export interface Candidate {
  readonly address: string;
  /** The candidate leads from now on. */
  elected(): void;
}

export class Election {
  private standing: Candidate[] = [];
  private current: Candidate | null = null;

  /** `changed` is called after every change of the leader. */
  constructor(private readonly changed: (leader: Candidate | null) => void) {}

  get leader(): Candidate | null {
    return this.current;
  }

  contend(candidate: Candidate): void {
    this.standing.push(candidate);
    this.elect();
  }

  /** The candidate has exited, or its session has expired. */
  withdraw(candidate: Candidate): void {
    this.standing = this.standing.filter((other) => other !== candidate);
    if (this.current !== candidate) return;
    this.current = null;
    if (this.standing.length === 0) this.changed(null);
    this.elect();
  }

  private elect(): void {
    const first = this.standing[0];
    if (this.current !== null || first === undefined) return;
    this.current = first;
    this.changed(first);
    first.elected();
  }
}
