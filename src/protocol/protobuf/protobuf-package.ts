/** The reader of protobufjs. The build copies the package into this module (docs/adr/0015). */
export { default } from 'protobufjs/minimal.js';
