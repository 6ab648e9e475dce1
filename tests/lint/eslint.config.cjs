// The files in share/jupyter run in a browser, and all others run in Node.js.
const globals = require("globals");

module.exports = [
  require("@eslint/js").configs.recommended,
  { rules: { "no-unused-vars": ["error", { ignoreRestSiblings: true }] } },
  { files: ["share/jupyter/**"], languageOptions: { globals: { ...globals.browser, ...globals.amd } } },
  { ignores: ["share/jupyter/**"], languageOptions: { globals: globals.node } },
];
