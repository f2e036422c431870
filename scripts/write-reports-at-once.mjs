// Preloaded into every process of `npm test` to make stdout blocking. A test process sends its results through a pipe, and
// `--test-force-exit` can end it before they are flushed, which would lose the last results and the names of failed tests
// (nodejs/node#64833). Node has no public option for this.
Reflect.get(process.stdout, '_handle')?.setBlocking?.(true);
