/**
 * Records the names, numbers and types of Mesos' v1 API, one message or enumeration on each line:
 * `node test/protocol/mesos-api/record.mjs MESOS/include > test/protocol/mesos-api/mesos-1.11.txt`.
 */
import { join } from 'node:path';
import protobuf from 'protobufjs';

const APIS = ['scheduler', 'executor', 'master', 'agent'];

const root = new protobuf.Root();
root.resolvePath = (_from, path) => join(process.argv[2], path);
for (const api of APIS) root.loadSync(`mesos/v1/${api}/${api}.proto`, { keepCase: true });
root.resolveAll();

const nameOf = ({ fullName }) => fullName.replace('.mesos.v1.', '');
const ruleOf = (field) => ['map', 'repeated', 'required'].find((rule) => field[rule]) ?? 'optional';

function describe(field) {
  const type = field.resolvedType === null ? field.type : nameOf(field.resolvedType);
  return [field.name, field.id, ruleOf(field), type].join(':');
}

const types = new Set(APIS.flatMap((api) => root.lookup(`mesos.v1.${api}`).nestedArray));
for (const type of types) {
  if (type instanceof protobuf.Enum) {
    console.log(nameOf(type), ...Object.entries(type.values).map((entry) => entry.join(':')));
    continue;
  }

  console.log(nameOf(type), ...type.fieldsArray.map(describe));
  for (const { resolvedType } of type.fieldsArray) if (resolvedType !== null) types.add(resolvedType);
}
