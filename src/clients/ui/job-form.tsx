/** The fields of the dialogs that run and change a job, and the description that they stand for. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { JobSpec } from '../../protocol/messages/job.js';
import { shellWord } from '../columns/jobs.js';
import { Field } from './confirm.jsx';

const TEXT_FIELDS = ['role', 'command', 'image', 'schedule', 'timezone'] as const;
const RESOURCES = ['cpus', 'mem'] as const;

type FieldName = (typeof TEXT_FIELDS)[number] | (typeof RESOURCES)[number] | 'count' | 'ports';

/** What the fields show. */
export type JobTexts = Readonly<Partial<Record<FieldName, string>>>;

/** Whether the job runs a script or a module, whose arguments `args` then are. */
function hasOwnProgram({ script, module }: JobSpec): boolean {
  return (script ?? module) !== undefined;
}

/** `count`: the present number of instances, which the description lacks after `mete scale`. */
export function textsOf(spec: JobSpec, count: number): JobTexts {
  const { role, args, image, schedule, timezone, ports = [], resources = {} } = spec;
  const command = spec.command ?? args?.map(shellWord).join(' ');
  const amounts = { cpus: String(resources['cpus'] ?? ''), mem: String(resources['mem'] ?? '') };
  const texts = Object.entries({ role, command, image, schedule, timezone }).map(
    ([name, text = '']) => [name, text] as const,
  );
  return { ...Object.fromEntries(texts), ...amounts, count: String(count), ports: ports.join(', ') };
}

/** Returns `spec` with the fields in which the user has changed the `shown` texts. All else stays as it is. */
export function withEntered(spec: JobSpec, shown: JobTexts, fields: FormData): JobSpec {
  const changed: Record<string, unknown> = { ...spec };
  const resources: Record<string, number> = { ...spec.resources };
  const ifChanged = (name: FieldName, apply: (text: string) => void): void => {
    const text = fields.get(name) as string | null;
    // A text area turns every kind of line end into a line feed.
    if (text !== null && text !== (shown[name] ?? '').replace(/\r\n?/g, '\n')) apply(text.trim());
  };
  for (const name of TEXT_FIELDS) ifChanged(name, (text) => (changed[name] = text || undefined));
  // The command line has shown the arguments, and now replaces them.
  ifChanged('command', () => delete changed['args']);
  ifChanged('count', (text) => (changed['count'] = Number(text)));
  ifChanged('ports', (text) => (changed['ports'] = text.match(/[^\s,]+/g) ?? undefined));
  for (const kind of RESOURCES) {
    ifChanged(kind, (text) => {
      if (text === '') delete resources[kind];
      else resources[kind] = Number(text);
      changed['resources'] = Object.keys(resources).length === 0 ? undefined : resources;
    });
  }
  return Object.fromEntries(Object.entries(changed).filter(([, value]) => value !== undefined)) as JobSpec;
}

/** Whether a job has a number of instances that a user may set. */
export function hasFreeCount({ indices, everyAgent, tasks }: JobSpec): boolean {
  return indices === undefined && everyAgent !== true && tasks === undefined;
}

export function CountField(input: {
  readonly defaultValue: string;
  readonly onInput?: (event: { readonly currentTarget: HTMLInputElement }) => void;
}): JSX.Element {
  return <Field label="Instances" name="count" type="number" min="0" max="100000" required {...input} />;
}

/** An input would join the lines of a pasted script. */
function CommandField({ value }: { readonly value: string }): JSX.Element {
  const rows = Math.min(10, Math.max(2, value.split('\n').length));
  return (
    <label class="field">
      Command line
      <textarea name="command" rows={rows} spellcheck={false} autocapitalize="none" defaultValue={value} />
    </label>
  );
}

type Kind = 'once' | 'service' | 'schedule';

function KindFields({ kind, texts }: { readonly kind: Kind; readonly texts: JobTexts }): JSX.Element | null {
  if (kind === 'once') return null;
  if (kind === 'service') {
    return <Field label="Names of ports (optional)" name="ports" placeholder="http" defaultValue={texts.ports ?? ''} />;
  }
  return (
    <div class="fields">
      <Field
        label="Schedule (crontab)"
        name="schedule"
        placeholder="0 2 * * *"
        required
        defaultValue={texts.schedule ?? ''}
      />
      <Field label="Time zone" name="timezone" placeholder="UTC" defaultValue={texts.timezone ?? ''} />
    </div>
  );
}

interface WorkProps {
  readonly spec: JobSpec;
  readonly texts: JobTexts;
}

/** What a job runs, and with which resources. */
function WorkFields({ spec, texts }: WorkProps): JSX.Element {
  return (
    <>
      <Field label="Role (optional)" name="role" placeholder="*" defaultValue={texts.role ?? ''} />
      {hasOwnProgram(spec) ? null : <CommandField value={texts.command ?? ''} />}
      {hasOwnProgram(spec) || spec.args === undefined ? null : <p class="soft">If you change it, a shell runs it.</p>}
      <Field label="Image (optional)" name="image" defaultValue={texts.image ?? ''} />
      <div class="fields">
        {hasFreeCount(spec) ? <CountField defaultValue={texts.count ?? '1'} /> : null}
        <Field
          label="CPUs"
          name="cpus"
          type="number"
          min="0"
          step="any"
          placeholder="default"
          defaultValue={texts.cpus ?? ''}
        />
        <Field
          label="Memory (MB)"
          name="mem"
          type="number"
          min="0"
          step="any"
          placeholder="default"
          defaultValue={texts.mem ?? ''}
        />
      </div>
    </>
  );
}

export function NewJobFields(): JSX.Element {
  const [kind, setKind] = useState<Kind>('once');
  const texts = { timezone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  return (
    <>
      <Field label="Name" name="name" required pattern="[A-Za-z0-9][A-Za-z0-9_\-]*" />
      <WorkFields spec={{ name: '' }} texts={texts} />
      <label class="field">
        Runs
        <select name="kind" value={kind} onInput={({ currentTarget }) => setKind(currentTarget.value as Kind)}>
          <option value="once">once</option>
          <option value="service">always, as a service</option>
          <option value="schedule">on a schedule</option>
        </select>
      </label>
      <KindFields kind={kind} texts={texts} />
    </>
  );
}

/** The description in `NewJobFields`. */
export function newSpecIn(fields: FormData): JobSpec {
  const name = (fields.get('name') as string).trim();
  return withEntered(fields.get('kind') === 'service' ? { name, restart: 'always' } : { name }, {}, fields);
}

export function ChangedJobFields({ spec, texts }: WorkProps): JSX.Element {
  const kind = spec.restart === 'always' ? 'service' : spec.schedule === undefined ? 'once' : 'schedule';
  return (
    <>
      <WorkFields spec={spec} texts={texts} />
      <KindFields kind={kind} texts={texts} />
    </>
  );
}
