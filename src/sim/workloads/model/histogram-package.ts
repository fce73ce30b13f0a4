/** HdrHistogram. The build copies the package into this module (docs/adr/0015). */
export { build, decodeFromCompressedBase64, encodeIntoCompressedBase64, type Histogram } from 'hdr-histogram-js';
