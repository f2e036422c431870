// A separate module, so that Node's module cache keeps the loaded bundle.
const { ensureBuilt, loadBundle } = require('../../cli/bin/bundle.js');

if (!ensureBuilt()) throw new Error('Jackdaw has not been built from its current sources. Run `npm ci` in its clone.');
module.exports = loadBundle().exports.testing();
