// A separate module, so that Node's module cache keeps the loaded bundle.
const { loadBundle } = require('../../cli/bin/bundle.js');

module.exports = loadBundle().exports.testing();
