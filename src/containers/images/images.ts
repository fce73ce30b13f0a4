/**
 * The interface of the image store: it pulls or reads images, unpacks their layers, and keeps both until they are
 * unused. A container mounts the layers with overlayfs; this module knows nothing of tasks and mounts.
 */
import type { Reader } from './sources/readers.js';

/**
 * When to contact a registry: always; if the image is not in the store or has the tag `latest`; only if it is not in the
 * store; never. Files and folders are always read.
 */
export type PullPolicy = 'always' | 'latest' | 'missing' | 'never';

export interface ImageRequest {
  /**
   * A name as in `docker pull` (`busybox`, `host:5000/team/app:1.2`, `busybox@sha256:…`), or a local image:
   * `oci:DIR[:TAG]`, `oci-archive:FILE[:TAG]`, `docker-archive:FILE[:NAME]`. DIR and FILE are absolute paths.
   */
  readonly name: string;
  readonly pull: PullPolicy;
  /** Credentials for this request only: the text of a Docker `config.json`. They precede those of the store. */
  readonly credentials?: string | undefined;
  /** Must be able to read a local image. Absent: all that this process can read. */
  readonly reader?: Reader | undefined;
  /** Called at most a few times a second. */
  readonly onProgress?: ((progress: PullProgress) => void) | undefined;
}

export interface PullProgress {
  /** Bytes of compressed layers that are in the store, and that the image has in total. */
  readonly doneBytes: number;
  readonly totalBytes: number;
}

/** The part of an image's configuration that concerns its containers. Absent fields are empty. */
export interface ImageConfig {
  readonly entrypoint: readonly string[];
  readonly cmd: readonly string[];
  /** `NAME=value` */
  readonly env: readonly string[];
  /** Absolute; '' stands for `/`. */
  readonly workingDir: string;
  /** `user`, `uid`, `user:group`, `uid:gid` or ''. Names refer to the image's own `/etc/passwd` and `/etc/group`. */
  readonly user: string;
  /** `SIGTERM`, `15` or ''. */
  readonly stopSignal: string;
  /** `80/tcp` */
  readonly exposedPorts: readonly string[];
  /** Paths in the container. */
  readonly volumes: readonly string[];
  /** The shell for the shell form of commands; empty: `/bin/sh -c`. */
  readonly shell: readonly string[];
  /** HEALTHCHECK; null: none. */
  readonly healthcheck: ImageHealthcheck | null;
}

/** HEALTHCHECK of an image. 0 stands for Docker's default. */
export interface ImageHealthcheck {
  /** `CMD` and a program with its arguments, `CMD-SHELL` and a shell command, or `NONE`. */
  readonly test: readonly string[];
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  /** Failures in this time after the start do not count, and checks are `startIntervalSeconds` apart. */
  readonly startPeriodSeconds: number;
  readonly startIntervalSeconds: number;
  /** Consecutive failures after which the container is unhealthy. */
  readonly retries: number;
}

export interface PreparedImage {
  /** The digest of the manifest for this platform: `sha256:…`. */
  readonly digest: string;
  /**
   * Absolute paths of the unpacked layers, newest first, as `lowerdir` of overlayfs expects them. Deletions have
   * overlayfs' form. All are in one folder and have short names, so that a mount can use relative paths. Read-only:
   * other containers share them.
   */
  readonly layers: readonly string[];
  readonly config: ImageConfig;
  /** The platform that the image is built for, such as `linux/arm64`, if it is not that of this machine. */
  readonly foreignPlatform?: string;
  /** With the policy and the tag `latest`: the digest that selects this image in its registry, on any platform. */
  readonly latestDigest?: string;
  /** Why the registry could not say whether the stored image is still the latest. */
  readonly registryFailure?: string;
}

/** Methods reject with MeteError, which says what was wrong with the image, the registry or the disk. */
export interface ImageStore {
  /**
   * Pulls the image if the policy demands it, and unpacks its layers. Requests for one image share the work; it is
   * cancelled when the signals of all of them are aborted. Garbage collection keeps the image for some minutes, until
   * `hold` keeps it for longer.
   */
  prepare(request: ImageRequest, signal: AbortSignal): Promise<PreparedImage>;
  /** Keeps the image for a container, even after a restart of the agent. A container may hold several images. */
  hold(containerId: string, image: PreparedImage): Promise<void>;
  /** Ends all holds of a container. Unknown ids are ignored. */
  release(containerId: string): Promise<void>;
  /** The containers that hold images. After a restart, release those that no longer run. */
  holders(): Promise<readonly string[]>;
  /** Cancels all pulls and waits for their end. Images remain. */
  close(): Promise<void>;
}
