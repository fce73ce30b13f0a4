/** The S3 client. The build copies the package into this module (docs/adr/0015). */
export { S3mini } from 's3mini';
