import js from '@eslint/js';
import globals from 'globals';

const TEXT_ONLY = "Users' text stays text: put it into a template of Lit.";

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: { ...globals.browser, uPlot: 'readonly' } },
    rules: {
      eqeqeq: 'error',
      'no-console': 'error',
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-new-func': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
      'no-restricted-globals': ['error', 'alert', 'confirm', 'prompt', 'escape', 'unescape', 'name', 'event'],
      'no-restricted-properties': [
        'error',
        ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map((property) => ({ property, message: TEXT_ONLY })),
      ],
      'no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex: '^(?!\\.\\.?/|lit$|lit/directives/(class-map|keyed|live|ref|repeat)\\.js$)',
              message: 'mooring.jar has only the files of Lit that cli/pom.xml names.',
            },
          ],
        },
      ],
    },
  },
];
