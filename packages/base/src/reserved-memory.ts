/**
 * The address space that a broker reserves and hardly uses, but that `ulimit -d` counts. V8 takes 512 MiB for the main thread's
 * compiled code, which cannot be reduced. The rest is the stacks of some twenty threads, and the compiled code of two workers.
 */
export const reservedMemoryBytes = 768 * 1024 * 1024;
