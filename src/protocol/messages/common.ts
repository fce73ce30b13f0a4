/**
 * Types shared by many messages: resources, attributes, labels, addresses, domains, times. The fields are those of
 * Mesos' v1 messages with the same names.
 */
import type { Type } from 'typebox';
import {
  durationMs,
  flag,
  integer,
  list,
  number,
  object,
  oneOf,
  optional,
  presence,
  resourceProviderId,
  text,
  timeMs,
} from '../schema/schema.js';
import { secret } from './secret.js';

export const label = object({ key: text('Key.'), value: optional(text('Value.')) }, 'A key with an optional value.');
export type Label = Type.Static<typeof label>;

export const labels = list(label, 'Labels.', { wrap: 'labels' });

export const range = object(
  { begin: integer('First.'), end: integer('Last, included.') },
  'Whole numbers from begin to end.',
);
export type Range = Type.Static<typeof range>;

const scalar = number('Amount, exact to a thousandth.', { wrap: 'value' });
const ranges = list(range, 'Disjoint ranges.', { wrap: 'range' });

export const reservation = object(
  {
    type: oneOf(['STATIC', 'DYNAMIC'], 'STATIC: by configuration; DYNAMIC: by an operation.'),
    role: text('Role that it is reserved for.'),
    principal: optional(text('Principal that reserved it.')),
    labels: optional(labels),
  },
  'A reservation.',
);
export type Reservation = Type.Static<typeof reservation>;

const root = object({ root: optional(text('Directory.')) }, 'Root directory of the disk.');

export const diskInfo = object(
  {
    persistence: optional(
      object(
        { id: text('Unique for a role and agent.'), principal: optional(text('Principal that created it.')) },
        'A persistent volume.',
      ),
    ),
    volume: optional(
      object(
        {
          mode: oneOf(['RW', 'RO'], 'Access.'),
          containerPath: text('Path in the container.'),
          hostPath: optional(text('Path on the agent.')),
        },
        'Mount in a container.',
      ),
    ),
    source: optional(
      object(
        {
          type: oneOf(['UNKNOWN', 'PATH', 'MOUNT', 'BLOCK', 'RAW'], 'Kind of disk.'),
          path: optional(root),
          mount: optional(root),
          vendor: optional(text('Vendor of the storage.')),
          id: optional(text('Id assigned by the storage.')),
          metadata: optional(labels),
          profile: optional(text('Profile of the storage.')),
        },
        'Source of the disk.',
      ),
    ),
  },
  'Persistence, mount and source of a disk.',
);
export type DiskInfo = Type.Static<typeof diskInfo>;

export const resource = object(
  {
    name: text('Name, such as cpus, mem, disk, ports.'),
    type: oneOf(['SCALAR', 'RANGES', 'SET'], 'Which of the value fields is set.'),
    scalar: optional(scalar),
    ranges: optional(ranges),
    set: optional(list(text('Item.'), 'Items.', { wrap: 'item' })),
    role: optional(text('Old format of a reservation: `*` or a role. Accepted, never sent between mete processes.')),
    reservation: optional(
      object(
        { principal: optional(text('Principal that reserved it.')), labels: optional(labels) },
        'Old format of a dynamic reservation, for `role`. Accepted, never sent between mete processes.',
      ),
    ),
    reservations: optional(list(reservation, 'Reservations, each refining the one before.')),
    allocationInfo: optional(object({ role: text('Role.') }, 'Role that it is allocated to.')),
    disk: optional(diskInfo),
    revocable: optional(presence('Revocable: it can be taken back at any time.')),
    shared: optional(presence('Shared: several tasks can use it at the same time.')),
    providerId: optional(resourceProviderId),
  },
  'An amount of one kind of resource.',
);
export type Resource = Type.Static<typeof resource>;

export const resourceList = list(resource, 'Resources.');

export const attribute = object(
  {
    name: text('Name.'),
    type: oneOf(['SCALAR', 'RANGES', 'SET', 'TEXT'], 'Which of the value fields is set.'),
    scalar: optional(scalar),
    ranges: optional(ranges),
    text: optional(text('Text.', { wrap: 'value' })),
  },
  'An attribute of an agent.',
);
export type AttributeMessage = Type.Static<typeof attribute>;

export const address = object(
  {
    hostname: optional(text('Name of the host.')),
    ip: optional(text('Address of the host.')),
    port: integer('Port.'),
  },
  'Network address.',
);
export type Address = Type.Static<typeof address>;

export const url = object(
  {
    scheme: text('http or https.'),
    address,
    path: optional(text('Path.')),
  },
  'URL.',
);

const place = object({ name: text('Name.') }, 'A name.');
export const domainInfo = object(
  {
    faultDomain: optional(object({ region: place, zone: place }, 'Region and zone.')),
  },
  'Fault domain of a machine.',
);
export type DomainInfo = Type.Static<typeof domainInfo>;

export function domainOf({ region, zone }: { readonly region: string; readonly zone: string }): DomainInfo {
  return { faultDomain: { region: { name: region }, zone: { name: zone } } };
}

export const unavailability = object(
  { startMs: timeMs('Start.', 'start'), durationMs: optional(durationMs('Duration; absent: unlimited.', 'duration')) },
  'Planned unavailability of a machine.',
);
export type UnavailabilityMessage = Type.Static<typeof unavailability>;

export const filters = object(
  {
    refuseSeconds: optional(
      number('How long declined resources are not reoffered; 5 if absent.', { default: 5, clamped: true }),
    ),
  },
  'Filters for declined resources.',
);
export type FiltersMessage = Type.Static<typeof filters>;

export const environment = object(
  {
    variables: list(
      object(
        {
          name: text('Name.'),
          type: optional(oneOf(['UNKNOWN', 'VALUE', 'SECRET'], 'Which field is set.', { default: 'VALUE' })),
          value: optional(text('Value.')),
          secret: optional(secret),
        },
        'A variable.',
      ),
      'Variables.',
    ),
  },
  'Environment of a process.',
);

export const commandInfo = object(
  {
    uris: optional(
      list(
        object(
          {
            value: text('Path, http URL, `data:` URL or `mete-store:` URL of the file.'),
            executable: optional(flag('Make it executable.')),
            extract: optional(flag('Unpack archives.', { default: true })),
            cache: optional(flag('Keep a copy on the agent.')),
            outputFile: optional(text('Name in the sandbox.')),
          },
          'A file to fetch into the sandbox.',
        ),
        'Files to fetch into the sandbox.',
      ),
    ),
    environment: optional(environment),
    shell: optional(flag('Run value in a shell (default), or as a program with arguments.', { default: true })),
    value: optional(text('Shell command, or path of the program.')),
    arguments: optional(list(text('Argument.'), 'Arguments; the first is the name of the program.')),
    user: optional(text('User to run as.')),
  },
  'A command to run.',
);
export type CommandInfo = Type.Static<typeof commandInfo>;
