/** Numbers for names, in order of first use. */
export class Numbering {
  readonly names: string[] = [];
  private readonly numbers = new Map<string, number>();

  get size(): number {
    return this.names.length;
  }

  of(name: string): number {
    const known = this.numbers.get(name);
    if (known !== undefined) return known;

    this.numbers.set(name, this.names.length);
    return this.names.push(name) - 1;
  }

  get(name: string): number | undefined {
    return this.numbers.get(name);
  }
}
