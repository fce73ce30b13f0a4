/** The parts of D3 that need no browser. The build copies them into this module (docs/adr/0015). */
export { extent, median, range } from 'd3-array';
export { scaleLinear, scaleLog } from 'd3-scale';
export { curveStepAfter, line } from 'd3-shape';
