/** The settings of the image store, of `mete agent` and `mete image`. */
import { optional, rejectValue, setting, type ValueType } from '../../platform/settings/setting.js';
import { json, jsonOrFile, LIST, PATH, TEXT, textOrFile } from '../../platform/settings/value-types.js';

/** JSON, or the path of a file with it, also as `file://PATH`. The value is the text. */
const SECRET_JSON: ValueType<string> = {
  form: '<path|json>',
  read: (value, source) => (typeof value === 'string' ? textOrFile(jsonOrFile(value), source) : JSON.stringify(value)),
  print: () => '(hidden)',
};

/** When to remove images. */
export interface ImageGc {
  /** Share of the disk to keep free. */
  readonly headroom: number;
  readonly intervalMs: number;
  readonly excluded: readonly string[];
}

const DEFAULT_HEADROOM = 0.1;
const DEFAULT_INTERVAL_MS = 3_600_000;

/** An item of `excluded_images`: a name, or an Image of Mesos. */
function nameOfExcluded(item: unknown, source: string): string {
  const name = typeof item === 'string' ? item : (item as { docker?: { name?: unknown } } | null)?.docker?.name;
  if (typeof name === 'string' && name !== '') return name;
  return rejectValue(source, item, 'it is not an image', 'write {"type": "DOCKER", "docker": {"name": "…"}}');
}

/** Mesos' ImageGcConfig. */
const IMAGE_GC_JSON = json((value, source): ImageGc => {
  const fields = (typeof value === 'object' && value !== null ? value : {}) as Readonly<Record<string, unknown>>;
  const {
    image_disk_headroom: headroom = DEFAULT_HEADROOM,
    image_disk_watch_interval: interval = { nanoseconds: DEFAULT_INTERVAL_MS * 1e6 },
    excluded_images: excluded = [],
    ...others
  } = fields;
  const [unknown] = Object.keys(others);
  const example = 'write {"image_disk_headroom": 0.1, "image_disk_watch_interval": {"nanoseconds": 3600000000000}}';
  if (typeof value !== 'object' || value === null) return rejectValue(source, value, 'it is not an object', example);
  if (unknown !== undefined) return rejectValue(source, unknown, 'unknown field', example);
  if (typeof headroom !== 'number' || !(headroom >= 0 && headroom <= 1)) {
    return rejectValue(source, headroom, 'image_disk_headroom is not a number from 0 to 1', example);
  }
  const nanoseconds = (interval as { nanoseconds?: unknown } | null)?.nanoseconds;
  if (typeof nanoseconds !== 'number' || !(nanoseconds >= 1e9)) {
    return rejectValue(source, interval, 'image_disk_watch_interval is shorter than a second', example);
  }
  if (!Array.isArray(excluded)) return rejectValue(source, excluded, 'excluded_images is not a list', example);
  return { headroom, intervalMs: nanoseconds / 1e6, excluded: excluded.map((item) => nameOfExcluded(item, source)) };
});

const IMAGE_GC: ValueType<ImageGc> = {
  form: '<path|json>',
  read: (value, source) => IMAGE_GC_JSON.read(typeof value === 'string' ? jsonOrFile(value) : value, source),
  // Defaults are left out, so that the help can show the value.
  print: ({ headroom, intervalMs, excluded }) =>
    JSON.stringify({
      image_disk_headroom: headroom === DEFAULT_HEADROOM ? undefined : headroom,
      image_disk_watch_interval: intervalMs === DEFAULT_INTERVAL_MS ? undefined : { nanoseconds: intervalMs * 1e6 },
      excluded_images:
        excluded.length === 0 ? undefined : excluded.map((name) => ({ type: 'DOCKER', docker: { name } })),
    }),
};

/** Settings that `mete image` has, too. */
export const IMAGE_STORE_SETTINGS = {
  dockerStoreDir: optional(PATH, 'directory for images; default: images in the work directory', 'docker_store_dir'),
  dockerRegistry: setting(
    TEXT,
    'https://registry-1.docker.io',
    'default registry, for image names without a host; or a directory with files written by docker save',
    'docker_registry',
  ),
  dockerConfig: optional(SECRET_JSON, 'credentials for registries: a Docker config.json, or its path', 'docker_config'),
  insecureRegistries: setting(LIST, [], 'registries that may use plain HTTP, as host:port'),
};

export const IMAGE_SETTINGS = {
  ...IMAGE_STORE_SETTINGS,
  imageGcConfig: setting(
    IMAGE_GC,
    { headroom: DEFAULT_HEADROOM, intervalMs: DEFAULT_INTERVAL_MS, excluded: [] },
    'when to remove unused images (docs/run/images.md); by default, if less than 10% of the disk is free',
    'image_gc_config',
  ),
};
