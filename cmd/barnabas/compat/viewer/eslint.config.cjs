const { configs } = require("@eslint/js");

// tsc knows the globals of each environment, and reports undefined names.
module.exports = [configs.recommended, { rules: { "no-undef": "off", "eqeqeq": "error", "prefer-const": "error" } }];
