// Builds the web app. The build inlines no scripts or styles, because the app's content security policy
// forbids inline code. File names contain a content hash, except for index.html, sw.js, licenses.txt and the
// files in public/.
import { readdirSync, readFileSync } from 'node:fs';

import { defineConfig, type Plugin } from 'vite';

import { kBuildTargets } from './build_targets.ts';

// Writes the names of the built files into the service worker. The worker therefore caches exactly the files
// of its own build. The name of each asset contains a content hash, so a changed asset also changes the
// worker's script, and browsers then install the new worker. The names include those of the parts that load
// on demand, so that these parts work offline.
function listFilesInServiceWorker(): Plugin {
  return {
    name: 'list-files-in-service-worker',
    apply: 'build',
    enforce: 'post', // Runs after the style sheet has been given its name.
    generateBundle(_options, bundle) {
      const worker = bundle['sw.js'];
      if (worker?.type !== 'chunk') throw new Error('the build made no sw.js');
      const files = Object.keys(bundle)
        .filter((name) => name.startsWith('assets/'))
        .concat(readdirSync('public'));
      for (const kind of ['.js', '.css'])
        if (!files.some((name) => name.endsWith(kind))) throw new Error(`no ${kind} for sw.js`);
      const listed = JSON.stringify(['', ...files.sort()]);
      if (!worker.code.includes('__PAGE_FILES__'))
        throw new Error('sw.js has no place for its list of files');
      worker.code = worker.code.replace('__PAGE_FILES__', () => listed);
    },
  };
}

// Removes protobuf's JSON codec (6 KB with gzip). The web app uses only binary protobuf, but Connect chooses
// the format at run time, so tree shaking keeps the codec.
function leaveOutProtobufJson(): Plugin {
  return {
    name: 'leave-out-protobuf-json',
    apply: 'build',
    transform(code, id) {
      if (!/@bufbuild\/protobuf\/dist\/esm\/(?:from|to)-json\.js$/u.test(id)) return null;
      return (code.match(/^export function \w+/gmu) ?? [])
        .map((head) => `${head}() { throw new Error('built without protobuf JSON'); }`)
        .join('\n');
    },
  };
}

// Removes three code paths that the libraries choose at run time and the web app never takes: Connect's
// support for GET requests, Connect's support for request streams over WebSocket, and protobuf's fallback for
// engines without BigInt. The app cannot run without BigInt anyway.
function leaveOutUnusedFallbacks(): Plugin {
  const conditions = [
    ['/@bufbuild/protobuf/dist/esm/proto-int64.js', 'if (ok) {', 'if (true) {'],
    ['/@connectrpc/connect-web/dist/esm/connect-fetch.js', 'if (useGet) {', 'if (false) {'],
    [
      '/@connectrpc/connect-web/dist/esm/connect-transport.js',
      'if (method.methodKind === "server_streaming") {',
      'if (true) {',
    ],
  ] as const;
  return {
    name: 'leave-out-unused-fallbacks',
    apply: 'build',
    transform(code, id) {
      const [, condition, constant] = conditions.find(([file]) => id.endsWith(file)) ?? [];
      if (condition === undefined || constant === undefined) return null;
      if (!code.includes(condition)) throw new Error(`${id} no longer contains "${condition}"`);
      return code.replace(condition, constant);
    },
  };
}

// Removes the unused enums of protobuf's own types. TypeScript compiles an enum to a function call, which the bundler
// must keep because it might have side effects. This plugin marks those calls as pure, so that they can be dropped.
function dropUnusedProtobufEnums(): Plugin {
  const compiledEnum = /^export var (\w+);\n\(function \(\1\) \{\n([^]*?)^\}\)\(\1 \|\| \(\1 = \{\}\)\);$/gmu;
  return {
    name: 'drop-unused-protobuf-enums',
    apply: 'build',
    transform: (code, id) =>
      id.includes('/@bufbuild/protobuf/')
        ? code.replace(compiledEnum, 'export var $1 = /*@__PURE__*/ (function ($1) {\n$2return $1;\n})({});')
        : null,
  };
}

// Embeds the API's descriptor as plain bytes instead of Base64. The plain bytes are 3 KB smaller after gzip,
// because Base64 hides the descriptor's repeated words from the compressor.
function spellOutDescriptor(): Plugin {
  return {
    name: 'spell-out-descriptor',
    apply: 'build',
    transform: (code, id) =>
      /\/src\/gen\/.*_pb\.ts$/u.test(id)
        ? code.replace(
            /fileDesc\("([^"]+)"/u,
            (_call, base64: string) => `fileDesc(btoa(${JSON.stringify(atob(base64))})`,
          )
        : null,
  };
}

// Removes the fields of the emoji data that src/ui/emoji/emoji_catalog.ts does not read. Those fields make up
// two thirds of the data.
function trimEmojiData(): Plugin {
  const fields = ['emoji', 'label', 'tags', 'hexcode', 'group', 'order', 'version', 'skins'];
  return {
    name: 'trim-emoji-data',
    apply: 'build',
    enforce: 'pre',
    transform: (code, id) =>
      id.endsWith('/emojibase-data/en/data.json')
        ? JSON.stringify(JSON.parse(code), (key, value: unknown) => {
            if (key === 'skins')
              return JSON.parse(JSON.stringify(value, ['emoji', 'tone', 'version'])) as unknown;
            return /^\d*$/u.test(key) || key === 'tone' || fields.includes(key) ? value : undefined;
          })
        : null,
  };
}

// Writes licenses.txt, with the license of every package whose code is in the build. Those licenses require
// every copy of the code to include the license notice. The build needs a separate file for the notices,
// because the minifier removes them from the code.
function collectLicenses(): Plugin {
  const noticeOf = (folder: string): string => {
    const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8')) as Record<
      'name' | 'version' | 'license',
      string
    >;
    const file = readdirSync(folder).find((each) => /^licen[sc]e/iu.test(each));
    return `${name} ${version} (${license})\n\n${file ? readFileSync(`${folder}/${file}`, 'utf8').trim() : ''}\n`;
  };
  return {
    name: 'collect-licenses',
    apply: 'build',
    generateBundle(_options, bundle) {
      const folders = Object.values(bundle)
        .flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))
        .flatMap((id) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/u.exec(id)?.[0] ?? []);
      const source = [...new Set(folders)]
        .sort()
        .map(noticeOf)
        .join(`\n${'-'.repeat(80)}\n`);
      this.emitFile({ type: 'asset', fileName: 'licenses.txt', source });
    },
  };
}

// `npm run dev` serves the web app from its sources, and forwards API calls to this node.
const node = process.env['PARLEY_NODE'] ?? 'http://127.0.0.1:8080';

export default defineConfig({
  base: './', // Use relative URLs, because a proxy may serve the web app under a path.
  plugins: [
    listFilesInServiceWorker(),
    leaveOutProtobufJson(),
    leaveOutUnusedFallbacks(),
    dropUnusedProtobufEnums(),
    spellOutDescriptor(),
    trimEmojiData(),
    collectLicenses(),
  ],
  json: { stringify: true }, // Browsers parse JSON faster than the same data as code.
  server: { proxy: { '^/(parley\\.v1\\.|files/|hooks/)': { target: node, changeOrigin: true } } },
  build: {
    outDir: '../build/web/dist',
    emptyOutDir: true,
    ...kBuildTargets,
    minify: 'terser',
    // These options make the bundle smaller. By default, Vite compresses the code only once, and emits syntax
    // for older browsers than `target` requires.
    terserOptions: { ecma: 2020, safari10: false, compress: { passes: 3 } },
    assetsInlineLimit: 0,
    // Build a single style sheet. This keeps the order of the CSS rules fixed, and a view that is downloaded
    // on demand cannot appear without its styles.
    cssCodeSplit: false,
    modulePreload: false,
    reportCompressedSize: false,
    rolldownOptions: {
      input: { page: 'index.html', sw: 'src/sw.ts' },
      output: {
        entryFileNames: (chunk) => (chunk.name === 'sw' ? 'sw.js' : 'assets/[name]-[hash].js'),
        chunkFileNames: 'assets/[name]-[hash].js',
        assetFileNames: 'assets/[name]-[hash][extname]',
      },
    },
  },
});
