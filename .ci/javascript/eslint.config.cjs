const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser } },
  // The other files are modules.
  { files: ["**/live.js", "**/report.js"], languageOptions: { sourceType: "script" } },
];
