// Rules for the scripts of the dashboard and the website. They run only in browsers, and must never
// turn text into code or markup.
import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {
    files: ['**/*.js'],
    languageOptions: { ecmaVersion: 2023, sourceType: 'module', globals: globals.browser },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      'array-callback-return': 'error',
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'no-alert': 'error',
      'no-console': ['error', { allow: ['error', 'warn'] }],
      'no-constructor-return': 'error',
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-new-func': 'error',
      'no-restricted-properties': [
        'error',
        { property: 'innerHTML', message: 'Markup is made of elements and text, never of strings.' },
        { property: 'outerHTML', message: 'Markup is made of elements and text, never of strings.' },
        { property: 'insertAdjacentHTML', message: 'Markup is made of elements and text, never of strings.' },
        { object: 'document', property: 'write', message: 'Markup is made of elements and text, never of strings.' },
      ],
      'no-script-url': 'error',
      'no-self-compare': 'error',
      'no-shadow': ['error', { hoist: 'never' }],
      'no-throw-literal': 'error',
      'no-unreachable-loop': 'error',
      'no-var': 'error',
      'object-shorthand': 'error',
      'prefer-const': 'error',
    },
  },
  { files: ['**/*.test.js'], languageOptions: { globals: globals.node } },
];
