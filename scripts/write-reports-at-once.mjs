// Loaded into each process of `npm test`. A test file's process hands its reports over in a pipe, and `--test-force-exit`
// may end it before the pipe has taken them: the last tests of a file would be missing, the name of a failed one too
// (nodejs/node#64833). A write that waits for the pipe loses nothing. Node has no public switch for that.
Reflect.get(process.stdout, '_handle')?.setBlocking?.(true);
