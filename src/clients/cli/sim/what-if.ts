/** `mete sim what-if`: reads the state of a running master and simulates the cluster with and without changes. */
import {
  SORTER_OPTIONS,
  SORTER_TITLES,
  sorterIdentity,
  type SorterIdentity,
  sorterText,
} from '../../../allocator/roles/custom-sorter.js';
import { counted } from '../../../base/counted.js';
import { invalid, MeteError } from '../../../base/errors.js';
import type { Sorters } from '../../../daemon/settings/sorters.js';
import type { QuotaConfig } from '../../../master/core/events.js';
import type { DemandJson, FrameworkFields } from '../../../protocol/master-responses.js';
import { OPERATOR_RESPONSES, type OperatorCallType } from '../../../protocol/messages/operator.js';
import { fromV1Json } from '../../../protocol/v1/read.js';
import { valueText } from '../../../charts/units.js';
import { readSorters } from '../../../sim/load/master-sorters.js';
import type { ClusterSnapshot } from '../../../sim/workloads/cluster-snapshot.js';
import { IDLE_SORTER_WARNINGS, idleSortersAmong } from '../../../sim/workloads/idle-sorters.js';
import { POLICIES } from '../../../sim/workloads/policies.js';
import type { Preempted } from '../../../sim/workloads/preemption-preview.js';
import {
  type Changes,
  type Forecast,
  forecast,
  type NewFramework,
  quotaOf,
  replaceGuarantees,
} from '../../../sim/workloads/what-if.js';
import { amountsOf, KINDS } from '../../../sim/workloads/model/amounts.js';
import { type ClientFlags, clientOf } from '../client-flags.js';
import { engineOfFlags } from '../engine-flags.js';
import { createSyncLiveDisplay } from '../live-display.js';
import type { MasterClient } from '../master-client.js';
import { operatorCall } from '../operator-call.js';
import { checkResultFiles, divertConsole, ONLY_FILES, STANDARD_OUTPUT, writeResult } from '../result-files.js';
import { printAnswer } from '../result-text.js';
import { agentGroups, checkWeights, policyNamed, quotasOf, notesOnQuotas, weightsOf } from './flags.js';
import { ExitCode, type CommandContext } from '../context.js';
import { type TerminalSize, wrapWords } from '../table.js';
import {
  type ImportedSettings,
  importSettings,
  describeImportedSettings,
  withoutSorters,
} from './imported-settings.js';
import { preemptionOfFlags } from './preemption-flags.js';
import { describePreempted } from './preemption.js';
import { whatIfSorters, type WhatIfSorters } from './what-if-sorters.js';
import { whatIfAnswer, whatIfTable } from './what-if-table.js';

export interface WhatIfFlags extends Omit<ClientFlags, 'master' | 'context'> {
  readonly from?: string;
  readonly addAgents?: readonly string[];
  readonly addFramework?: readonly string[];
  readonly weight?: readonly string[];
  readonly quota?: readonly string[];
  readonly policy?: string;
  readonly roleSorter?: string;
  readonly frameworkSorter?: string;
  readonly after: number;
  readonly seed: number;
  readonly json?: true | string;
  readonly engine?: string;
  readonly config?: string;
}

interface Read {
  readonly snapshot: ClusterSnapshot;
  readonly weights: Record<string, number>;
  readonly quotas: readonly QuotaConfig[];
  readonly own: ImportedSettings;
}

/** The stated demand by framework id; the operator API does not have it. */
async function readDemand(request: MasterClient): Promise<Map<string, readonly DemandJson[]>> {
  const { frameworks } = (await request('/frameworks')) as { frameworks: readonly FrameworkFields[] };
  return new Map(frameworks.flatMap(({ id, demand }) => (demand === undefined ? [] : [[id, demand] as const])));
}

async function readMaster(request: MasterClient, withDemand: boolean): Promise<Read> {
  const read = (type: OperatorCallType): Promise<unknown> => operatorCall(request, type);
  const flagsIfAllowed = read('GET_FLAGS').catch((error: unknown) => {
    if (error instanceof MeteError && error.code === 'FORBIDDEN') return { flags: [] };
    throw error;
  });
  const responses = [read('GET_STATE'), read('GET_WEIGHTS'), read('GET_QUOTA'), flagsIfAllowed];
  const [state, weights, quota, flags] = await Promise.all(responses);
  const { weightInfos } = fromV1Json(OPERATOR_RESPONSES.GET_WEIGHTS.body, weights);
  const demand = withDemand ? { demand: await readDemand(request) } : {};
  return {
    snapshot: { state: fromV1Json(OPERATOR_RESPONSES.GET_STATE.body, state), atMs: Date.now(), ...demand },
    weights: Object.fromEntries(weightInfos.map(({ role = '*', weight }) => [role, weight])),
    quotas: fromV1Json(OPERATOR_RESPONSES.GET_QUOTA.body, quota).status.configs,
    own: importSettings(fromV1Json(OPERATOR_RESPONSES.GET_FLAGS.body, flags).flags),
  };
}

/** Parses `ROLE=TASKS*RESOURCES`, as `ads=100*cpus:2;mem:1024`. Throws MeteError. */
function newFramework(text: string): NewFramework {
  const [, role, tasks, resources] = /^([^=]+)=(\d+)\*(.+)$/.exec(text) ?? [];
  if (role !== undefined && resources !== undefined) {
    const { cpus = 0, mem = 0, gpus } = amountsOf(resources);
    return { role, tasks: Number(tasks), need: { cpus, mem, ...(gpus === undefined ? {} : { gpus }) } };
  }
  throw invalid('--add-framework', text, 'it is not ROLE=TASKS*RESOURCES', "write 'ROLE=100*cpus:2;mem:1024'");
}

/** The changes requested by flags. Throws MeteError. */
function changesOf(flags: WhatIfFlags): Changes {
  return {
    agents: agentGroups(flags.addAgents ?? [], '--add-agents'),
    frameworks: (flags.addFramework ?? []).map(newFramework),
    weights: weightsOf(flags.weight),
    quotas: Object.entries(quotasOf(flags.quota)).map(([role, text]) => quotaOf(role, text)),
    policy: flags.policy === undefined ? undefined : policyNamed(flags.policy),
  };
}

export async function whatIf(flags: WhatIfFlags, context: CommandContext): Promise<number> {
  const wanted = changesOf(flags);
  const file = flags.json === true ? STANDARD_OUTPUT : flags.json;
  checkResultFiles({ json: file });
  divertConsole({ json: file });
  const access = { ...flags, ...(flags.from === undefined ? {} : { master: flags.from }) };
  const preemption = preemptionOfFlags(flags);
  const client = clientOf(access, context, '--from');
  const { snapshot, weights, quotas, own } = await readMaster(client, preemption !== undefined);
  const sorters = await whatIfSorters((await readSorters(client)) ?? own.sorters, flags);
  const allocator = { ...own.allocator, ...sorters.baseline };
  const roles = [...rolesIn(snapshot), ...wanted.frameworks.map(({ role }) => role)];
  checkWeights(wanted.weights, roles);

  const idle = idleSortersAmong(roles.map((role) => ({ role }))).filter((option) => option in sorters.changed);
  const warnings = [...sorters.warnings, ...idle.map((option) => IDLE_SORTER_WARNINGS[option])];
  for (const text of warnings) context.err(`mete: warning: ${text}`);

  const { factory: engine } = engineOfFlags({ ...flags }, context);
  const live = createSyncLiveDisplay();
  const outlook = (which: string, changes: Changes): Forecast[] => {
    const options = { engine, seed: flags.seed, afterMs: flags.after, allocator, master: own.master };
    const whole = valueText(flags.after, 'ms');
    const onProgress = (elapsedMs: number): void => {
      live.show([`${which}: ${valueText(elapsedMs, 'ms')} of ${whole} of virtual time`]);
    };
    return forecast(snapshot, changes, { ...options, onProgress });
  };
  const before = outlook('unchanged', { agents: [], frameworks: [], weights, quotas });
  const lists = [
    wanted.agents,
    wanted.frameworks,
    wanted.quotas,
    Object.keys(wanted.weights),
    Object.keys(sorters.changed),
  ];
  const isChanged = (wanted.policy ?? preemption) !== undefined || lists.some(({ length }) => length > 0);
  const preempted: Preempted[] = [];
  const changed = {
    ...wanted,
    sorters: sorters.changed,
    preemption: preemption && { settings: preemption, preempted },
    weights: { ...weights, ...wanted.weights },
    quotas: replaceGuarantees(quotas, wanted.quotas),
  };
  const after = isChanged ? outlook('changed', changed) : null;
  live.clear();
  live.close();
  const imported = withoutSorters(own, sorters.substituted);
  const taken = { settings: imported.settings, ...awayOf(snapshot) };
  const notes = notesOnQuotas(
    wanted.quotas.map(({ role }) => role),
    roles,
  );
  const { terminal } = context;
  const texts = [describeTaken(imported, taken, changed), ...describeSubstitutes(sorters), ...notes];
  if (preemption !== undefined) texts.unshift(describePreempted(preempted));
  const printed = [whatIfTable(before, after, flags.after, terminal), ...texts.map((text) => wrapped(text, terminal))];
  const ofPolicy = wanted.policy === undefined ? {} : POLICIES[wanted.policy].allocator;
  const used = {
    asItIs: identitiesOf(sorters.baseline),
    substituted: sorters.substituted,
    changed: after && identitiesOf({ ...sorters.baseline, ...ofPolicy, ...sorters.changed }),
  };
  const result = {
    takenOver: taken,
    sorters: used,
    asItIs: before,
    changed: after,
    preempted: preemption && preempted,
  };
  if (file !== STANDARD_OUTPUT && (after ?? before).length > 0)
    printAnswer(whatIfAnswer(before, after, flags.after), context);
  context.out(file === STANDARD_OUTPUT ? json(result) : printed.join('\n\n'));
  if (file !== undefined) writeResult('--json', file, [json(result), '\n'], ONLY_FILES);
  return ExitCode.OK;
}

function identitiesOf(sorters: Sorters): Record<string, SorterIdentity> {
  return Object.fromEntries(SORTER_OPTIONS.map((option) => [option, sorterIdentity(sorters[option])]));
}

function wrapped(text: string, { isTerminal, columns }: TerminalSize): string {
  return isTerminal ? text.replace(/\S.*/g, (line) => wrapWords(line, columns - 2, '  ')) : text;
}

function rolesIn({ state }: ClusterSnapshot): string[] {
  return (state.getFrameworks.frameworks ?? []).flatMap(({ frameworkInfo: { role = '*', roles = [role] } }) => roles);
}

interface Away {
  /** Inactive agents and frameworks; the master makes no offers for them. */
  readonly agentsNotOffered: number;
  readonly frameworksAway: number;
}

function awayOf({ state: { getAgents, getFrameworks } }: ClusterSnapshot): Away {
  const count = (all: readonly { readonly active: boolean }[] = []): number => {
    return all.filter(({ active }) => !active).length;
  };
  return { agentsNotOffered: count(getAgents.agents), frameworksAway: count(getFrameworks.frameworks) };
}

function describeTaken(own: ImportedSettings, away: Away, { policy, sorters = {} }: Changes): string {
  const settings = describeImportedSettings(own);
  const { agentsNotOffered, frameworksAway } = away;
  const isDenied = Object.keys(own.settings).length === 0;
  const parts = [isDenied ? 'no settings, because access to its flags is denied' : settings || 'default settings'];
  if (agentsNotOffered > 0) parts.push(counted(agentsNotOffered, 'inactive agent'));
  if (frameworksAway > 0) parts.push(counted(frameworksAway, 'inactive framework'));

  const changes = policy === undefined ? [] : [`policy ${policy}`];
  for (const option of SORTER_OPTIONS) {
    if (option in sorters) changes.push(`${SORTER_TITLES[option]} ${sorterText(sorterIdentity(sorters[option]))}`);
  }
  const instead = changes.length === 0 ? '' : `\nChanged: ${changes.join(', ')}`;
  return `Imported from the master: ${parts.join('; ')}${instead}`;
}

function describeSubstitutes({ baseline, substituted }: WhatIfSorters): string[] {
  return substituted.map(
    (option) => `Instead of the master's ${SORTER_TITLES[option]}: ${sorterText(sorterIdentity(baseline[option]))}`,
  );
}

function json(result: unknown): string {
  return JSON.stringify(
    result,
    (_key, value: unknown) => {
      if (!(value instanceof Float64Array)) return value;
      return Object.fromEntries(KINDS.map((kind, i) => [kind, value[i]]));
    },
    2,
  );
}
