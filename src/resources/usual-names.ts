/**
 * Common misspellings of the standard resources. Any name can be a custom resource, so they stay valid; but a task that
 * needs `cpu` waits forever, and an agent with `cpu` runs nothing.
 */
import { ownValue } from '../base/fields.js';
const STANDARD: Readonly<Record<string, string>> = {
  cpu: 'cpus',
  core: 'cpus',
  cores: 'cpus',
  memory: 'mem',
  ram: 'mem',
  gpu: 'gpus',
  port: 'ports',
};

/** The standard resource that was probably meant; undefined if the name is not a known misspelling. */
export function standardNameFor(name: string): string | undefined {
  const lower = name.toLowerCase();
  const standard = ownValue(STANDARD, lower);
  if (standard !== undefined) return standard;
  return lower !== name && Object.values(STANDARD).includes(lower) ? lower : undefined;
}
