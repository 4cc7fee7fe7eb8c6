// ESLint's recommended rules, for the dashboard in a browser and for everything else in Node.js.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  { ignores: ['src/**'], languageOptions: { sourceType: 'commonjs', globals: globals.node } },
  { files: ['tests/clients/*.js'], languageOptions: { sourceType: 'module' } },
  // The dashboard's files are concatenated. Each file lists the names that it shares with the
  // others in `global` and `exported` comments.
  { files: ['src/**/*.js'], languageOptions: { sourceType: 'script', globals: globals.browser } },
];
