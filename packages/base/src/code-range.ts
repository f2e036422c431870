/**
 * The most address space that V8 reserves for a thread's compiled code. Little of it is ever used, but `ulimit -d` counts all of
 * it, and the main thread's share cannot be reduced.
 */
export const codeRangeBytes = 512 * 1024 * 1024;
