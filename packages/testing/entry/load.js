// A separate module, so that Node's module cache keeps the loaded bundle.
const bundle = require('../../cli/bin/bundle.js').loadFreshBundle();

if (bundle === null) throw new Error('Jackdaw has not been built from its current sources. Run `npm ci` in its clone.');
module.exports = bundle.testing();
