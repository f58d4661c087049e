// Configures the tests that run in Node against real clusters: npm run test:connect.
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    root: new URL('..', import.meta.url).pathname,
    include: ['e2e-node/**/*.test.ts'],
    environment: 'node',
    testTimeout: 240_000,
    hookTimeout: 120_000,
    maxWorkers: 2, // Each worker has its own cluster.
  },
});
