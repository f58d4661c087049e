import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/views/*.test.ts'],
    environment: 'node',
    testTimeout: 60_000,
    hookTimeout: 60_000,
    fileParallelism: false,
  },
});
