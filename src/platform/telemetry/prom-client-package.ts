/** prom-client. The build copies the package into this module (docs/adr/0015). */
export { Counter, Gauge, Histogram, Registry } from 'prom-client';
