/**
 * Finds out from Linux's mount table which volume a directory is on, and whether a volume has gone from under it.
 *
 * Device numbers cannot tell: they change with a reboot or a replaced disk, and a bind mount shares that of its source.
 */
import { posix } from 'node:path';

export interface Placement {
  readonly mountPoint: string;
  /** The directory's path from the root of its file system. For `/mnt/disk/data` on a disk at `/mnt/disk`, it is `/data`. */
  readonly pathInVolume: string;
}

/** `mountInfo` is the content of /proc/self/mountinfo, and `path` has no symbolic links. Returns null if no mount contains it. */
export function placementOf(mountInfo: string, path: string): Placement | null {
  let found: Placement | null = null;
  for (const line of mountInfo.split('\n')) {
    const [root, mountPoint] = line.split(' ').slice(3, 5).map(unescapePath);
    if (root === undefined || mountPoint === undefined || !contains(mountPoint, path)) continue;
    // Of several mounts at one point, the last hides the others.
    if (mountPoint.length < (found?.mountPoint.length ?? 0)) continue;
    found = { mountPoint, pathInVolume: posix.join(root, posix.relative(mountPoint, path)) };
  }
  return found;
}

/** Whether the directory has fallen through to the file system below its volume. A replaced disk has the same placement. */
export function isUnmounted(before: Placement, now: Placement): boolean {
  if (now.pathInVolume === before.pathInVolume) return false;
  if (now.mountPoint !== before.mountPoint) return contains(now.mountPoint, before.mountPoint);
  // A container or a systemd sandbox binds the directory in either case, but its source now includes the host's mount point.
  return before.pathInVolume === '/' || now.pathInVolume.endsWith(before.pathInVolume);
}

function contains(directory: string, path: string): boolean {
  return directory === '/' || path === directory || path.startsWith(`${directory}/`);
}

/** The kernel writes spaces, tabs, newlines and backslashes in octal. */
function unescapePath(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_escape, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)));
}
