/** What a job says about the volumes under its name. */
import type { StoredVolume } from '../../../protocol/stored/jobs.js';
import { isLost, volumeMbOf } from '../policies.js';
import { listOf, mayAdopt } from '../restore/unadopted.js';
import { type ControllerState, hostOf, type Job } from '../state.js';
import { idOf } from '../volumes.js';
import { printVolume } from './named-volumes.js';

/** REQUIRES: the job has rival volumes. */
export function rivalsText(state: ControllerState, { stored: { volumes = [], rivalVolumes = [] } }: Job): string {
  const { index } = rivalVolumes[0]!;
  const print = (one: StoredVolume): string => printVolume({ id: idOf(one), hostname: hostOf(state, one.agentId) });
  const all = [...volumes, ...rivalVolumes].filter((one) => one.index === index).map(print);
  const others = new Set(rivalVolumes.map((one) => one.index)).size - 1;
  return (
    `it is held and unlisted, because the latest data of instance ${index} may be in ${all.join(' or in ')}` +
    `${others === 0 ? '' : ` (likewise for ${others} more)`}; mete volume use VOLUME chooses one, and destroys nothing`
  );
}

/** A volume may be reported after its job was submitted with another size. The job takes it, for its data. */
export function keptSizeText({ stored: { spec, volumes = [] } }: Job): string {
  const sizeMb = spec.volume && volumeMbOf(spec.volume.size);
  const others = volumes.filter(({ resource }) => sizeMb !== undefined && resource.scalar !== sizeMb);
  const named = others.map((one) => `${idOf(one)} (${one.resource.scalar}MB)`);
  return named.length === 0 ? '' : `its kept volumes keep their size: ${listOf(named)}`;
}

/** Names the volumes that have the name of a job, but that it does not use; empty if there are none. */
export function unusedVolumesText(state: ControllerState, { stored }: Job): string {
  const { spec, volumes = [], rivalVolumes = [] } = stored;
  // A lost job takes its volumes when it is described again.
  const named = isLost(spec) ? [] : state.volumes.of(spec.name);
  if (named.length === 0) return '';

  const listed = new Set([...volumes, ...rivalVolumes].map(idOf));
  const unused = named.filter(
    ({ id, role, report }) =>
      !listed.has(id) && report !== null && mayAdopt(state, { principal: report.principal, role }),
  );
  return unused.length === 0
    ? ''
    : `it does not use the volumes ${listOf(unused.map(printVolume))} (see mete volume show)`;
}
