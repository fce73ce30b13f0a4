/** Validates containers and their volumes. */
import type { ContainerInfo } from '../../../protocol/messages/container.js';
import { validateSecret } from './command.js';
import type { Refusal } from './refusal.js';

type Volume = NonNullable<ContainerInfo['volumes']>[number];

export function validateVolume({ hostPath, image, source }: Volume): Refusal {
  if ([hostPath, image, source].filter((given) => given !== undefined).length !== 1) {
    return "Only one of them should be set: 'host_path', 'image' and 'source'";
  }
  if (source?.type !== 'SECRET') return null;
  return source.secret === undefined ? "'source.secret' is not set for SECRET volume" : validateSecret(source.secret);
}

export function validateContainer(container: ContainerInfo): Refusal {
  for (const volume of container.volumes ?? []) {
    const refusal = validateVolume(volume);
    if (refusal !== null) return `Invalid volume: ${refusal}`;
  }
  if (container.type !== 'DOCKER') return null;
  if (container.docker === undefined) return "DockerInfo 'docker' is not set for DOCKER typed ContainerInfo";
  const named = container.docker.parameters?.some((parameter) => parameter.key === 'name') ?? false;
  return named ? "Parameter in DockerInfo must not be 'name'" : null;
}
