// Builds the lab's page, separately from the web app so that the app's download stays small. Nothing is
// inlined, because the page's content security policy forbids that.
import { defineConfig } from 'vite';

import { kBuildTargets } from '../build_targets.ts';

export default defineConfig({
  build: {
    outDir: '../../build/web/lab',
    emptyOutDir: true,
    ...kBuildTargets,
    assetsInlineLimit: 0,
    modulePreload: false,
    reportCompressedSize: false,
  },
});
