/** Rows of bits of one width, in one array. */
export class BitRows {
  private words = new Uint32Array(1024);
  private width = 4;

  /** Sets a bit; returns whether it was clear. */
  set(row: number, bit: number): boolean {
    const word = bit >>> 5;
    if (word >= this.width) this.widen(word + 1);
    const at = row * this.width + word;
    if (at >= this.words.length) {
      const longer = new Uint32Array(Math.max(at + this.width, this.words.length * 2));
      longer.set(this.words);
      this.words = longer;
    }
    const before = this.words[at]!;
    const mask = 1 << (bit & 31);
    this.words[at] = before | mask;
    return (before & mask) === 0;
  }

  clear(row: number, bit: number): void {
    this.words[row * this.width + (bit >>> 5)]! &= ~(1 << (bit & 31));
  }

  private widen(words: number): void {
    const width = Math.max(this.width * 2, words);
    const rows = Math.ceil(this.words.length / this.width);
    const wider = new Uint32Array(rows * width);
    for (let row = 0; row < rows; row++) {
      wider.set(this.words.subarray(row * this.width, (row + 1) * this.width), row * width);
    }
    this.words = wider;
    this.width = width;
  }
}
