/**
 * Downsamples a line without changing its picture: of the points in one pixel column the first, the lowest, the highest
 * and the last are kept. A peak of one sample among a million stays visible.
 */

export interface PlotPoint {
  readonly x: number;
  readonly y: number;
}

/** Points sorted by x; columns are one unit wide. */
export function downsample(points: readonly PlotPoint[]): PlotPoint[] {
  const kept: PlotPoint[] = [];
  for (let start = 0; start < points.length;) {
    const column = Math.floor(points[start]!.x);
    let low = start;
    let high = start;
    let end = start;
    for (; end < points.length && Math.floor(points[end]!.x) === column; end++) {
      if (points[end]!.y < points[low]!.y) low = end;
      if (points[end]!.y > points[high]!.y) high = end;
    }
    const wanted = [...new Set([start, low, high, end - 1])].sort((a, b) => a - b);
    for (const index of wanted) kept.push(points[index]!);
    start = end;
  }
  return kept;
}
