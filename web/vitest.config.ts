import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/**/*.test.ts', 'test/**/*.test.tsx'],
    exclude: ['test/views/**'],
    environment: 'node',
    testTimeout: 120_000,
  },
});
