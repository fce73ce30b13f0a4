/** Published ports, as `docker run --publish` takes them. */
import { rejectValue, type ValueType } from '../../platform/settings/setting.js';
import { LIST } from '../../platform/settings/value-types.js';

export interface PublishedPort {
  readonly hostPort: number;
  readonly containerPort: number;
  readonly protocol: 'tcp' | 'udp';
}

const MAPPING = /^(\d{1,5}):(\d{1,5})(?:\/(tcp|udp))?$/;
const MOST = 65_535;

/** `HOST:CONTAINER[/udp]` joined by commas. */
export const PORT_MAPPINGS: ValueType<readonly PublishedPort[]> = {
  form: '<31080:80,…>',
  read: (value, source) =>
    LIST.read(value, source).map((text) => {
      const [, host = '', container = '', protocol = 'tcp'] = MAPPING.exec(text) ?? [];
      const ports = [Number(host), Number(container)];
      if (ports.every((port) => port > 0 && port <= MOST)) {
        return { hostPort: ports[0]!, containerPort: ports[1]!, protocol: protocol as 'tcp' | 'udp' };
      }
      return rejectValue(source, value, `'${text}' is not a port mapping`, 'use AGENT:CONTAINER, as 31080:80');
    }),
  print: (value) =>
    value.map(({ hostPort, containerPort, protocol }) => `${hostPort}:${containerPort}/${protocol}`).join(','),
};
