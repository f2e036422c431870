/**
 * The permissions of new directories and files that hold records or metadata. Other users get none, because reading the files
 * bypasses all ACLs. The umask decides what the group gets, so that a volume can be shared through its group.
 */
export const dataDirectoryMode = 0o770;
export const dataFileMode = 0o660;
