import js from '@eslint/js';
import { defineConfig } from 'eslint/config';
import ts from 'typescript-eslint';

import imports from './tools/import_rules.mjs';

// All folders of src/, lowest first. web/src/README.md describes them.
const folderOrder = [
  'gen/parley/v1',
  'api',
  'model/contract',
  'model/common',
  'model/storage',
  'model/browser',
  'model/connection',
  'model/files',
  'model/outbox',
  'model/accounts',
  'model/login',
  'model/conversations',
  'model/rooms',
  'model/activity',
  'model/messages',
  'model/integrations',
  'model',
  'ui/loading',
  'ui/text',
  'ui/state',
  'ui/controls',
  'ui/emoji',
  'ui/files',
  'ui/messages',
  'ui/composer',
  'ui/threads',
  'ui/login_methods',
  'ui/account',
  'ui/admin',
  'ui/cluster',
  'ui/search',
  'ui/rooms',
  'ui/sidebar',
  'ui/activity',
  'ui',
  '.',
];

// Imports may only point down: ui -> model -> api. `layer` lists the modules that a layer must not import.
const layer = (files, forbidden) => ({
  files,
  rules: {
    'no-restricted-imports': [
      'error',
      { patterns: [{ group: forbidden, message: 'Imports may only point down: ui, model, api.' }] },
    ],
  },
});
const globals = (names) =>
  names.map((name) => ({ name, message: 'Only src/api and src/model may use the network and storage.' }));

export default defineConfig(
  { ignores: ['src/gen', 'node_modules'] },
  js.configs.recommended,
  ts.configs.strictTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        projectService: { allowDefaultProject: ['eslint.config.js', 'tools/*.mjs', 'bench/*.mjs'] },
      },
    },
    rules: {
      'max-lines': ['error', 800],
      // Allows `onClick={() => close()}`, which would otherwise take three lines.
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      'max-lines-per-function': ['error', { max: 70, skipBlankLines: false }],
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      // This rule cannot see changes that happen during an await, such as an abort or an incremented counter.
      '@typescript-eslint/no-unnecessary-condition': 'off',
      '@typescript-eslint/no-unused-vars': ['error', { varsIgnorePattern: '^_', argsIgnorePattern: '^_' }],
    },
  },
  {
    files: ['src/**/*.{ts,tsx}'],
    plugins: { imports },
    rules: { 'imports/no-cycle': 'error', 'imports/folder-order': ['error', folderOrder] },
  },
  layer(['src/api/**'], ['**/model/**', '**/ui/**', 'preact', 'preact/*', '@preact/*']),
  layer(['src/model/**'], ['**/ui/**', 'preact', 'preact/*']),
  layer(['src/ui/**'], ['**/api/**', '**/gen/**', '@connectrpc/*', '@bufbuild/*']),
  {
    files: ['src/model/**'],
    rules: {
      // A constructor is exempt, because it has no form with `#`.
      'no-restricted-syntax': [
        'error',
        {
          selector: '[accessibility="private"]:not([kind="constructor"])',
          message: 'Write a private member as #name.',
        },
      ],
    },
  },
  {
    files: ['src/ui/**'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...globals(['fetch', 'localStorage', 'sessionStorage', 'indexedDB', 'BroadcastChannel']),
      ],
    },
  },
  {
    files: ['test/**', 'e2e/**', 'e2e-node/**'],
    rules: { 'max-lines-per-function': 'off', '@typescript-eslint/no-non-null-assertion': 'off' },
  },
  {
    files: ['eslint.config.js', 'tools/*.mjs', 'bench/*.mjs'],
    ...ts.configs.disableTypeChecked,
    languageOptions: {
      ...ts.configs.disableTypeChecked.languageOptions,
      globals: { process: 'readonly', console: 'readonly', URL: 'readonly' },
    },
  },
  {
    files: ['bench/*.mjs'],
    // Parts of a benchmark run in the page.
    languageOptions: {
      globals: Object.fromEntries(
        ['fetch', 'setTimeout', 'document', 'MutationObserver', 'requestAnimationFrame'].map((name) => [
          name,
          'readonly',
        ]),
      ),
    },
  },
);
