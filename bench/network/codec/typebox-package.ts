/** The compiler of TypeBox. The build copies the package into this module (docs/adr/0015). */
export { Compile } from 'typebox/compile';
