// Generates src/gen from ../proto/parley/v1/api.proto, unless the result is up to date. It needs protoc, and
// protoc-gen-es from node_modules.
//
// A generated module embeds the descriptor of its whole .proto file, which tree shaking cannot reduce. To keep the
// first view small, this script therefore splits the API into two modules. on_demand_pb.ts has the services in
// `onDemandServices` and the types that only they use, and api_pb.ts has everything else. The package and all names
// stay the same, so the split changes nothing on the wire.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const onDemandServices = [
  'AdminService',
  'OperationsService',
  'PushService',
  'HookService',
  'IntegrationService',
  'ImportService',
  'LoginService',
];

const here = (path) => join(import.meta.dirname, '..', path);
const time = (path) => statSync(here(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
const source = '../proto/parley/v1/api.proto';
const inputs = [source, 'package-lock.json', 'tools/gen.mjs'];
const outputs = ['src/gen/parley/v1/api_pb.ts', 'src/gen/parley/v1/on_demand_pb.ts'];

// Matches a top-level declaration with its comment. It relies on `buf format`, which indents everything that is nested.
const declaration = /^(?:\/\/.*\n)*(?:service|message|enum) (\w+) \{(?:\}|[^]*?^\})\n/gmu;

// Returns `roots` and the names of all declarations that they refer to, directly or indirectly.
function reachableFrom(roots, textsByName) {
  const reached = new Set(roots);
  // The loop also visits the names that it adds.
  for (const name of reached) {
    const words = textsByName
      .get(name)
      .replace(/\/\/.*/gu, '')
      .match(/\w+/gu);
    for (const word of words) if (textsByName.has(word)) reached.add(word);
  }
  return reached;
}

// Returns the texts of the two .proto files, by path.
function split(proto) {
  const textsByName = new Map([...proto.matchAll(declaration)].map(([text, name]) => [name, text]));
  const missing = onDemandServices.find((name) => !textsByName.has(name));
  if (missing) throw new Error(`${source} has no service ${missing}`);
  const usedOnDemand = reachableFrom(onDemandServices, textsByName);
  const others = [...textsByName.keys()].filter((name) => !usedOnDemand.has(name));
  const kept = reachableFrom(others, textsByName);
  const moved = [...textsByName].flatMap(([name, text]) => (kept.has(name) ? [] : text));
  const head = proto.match(/^(?:syntax|package|import) .*;$/gmu);
  return {
    'parley/v1/api.proto': proto.replace(declaration, (text, name) => (kept.has(name) ? text : '')),
    'parley/v1/on_demand.proto': [...head, 'import "parley/v1/api.proto";', '', ...moved].join('\n'),
  };
}

function generate(files) {
  const folder = mkdtempSync(join(tmpdir(), 'parley-proto-'));
  try {
    mkdirSync(join(folder, 'parley/v1'), { recursive: true });
    for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text);
    mkdirSync(here('src/gen'), { recursive: true });
    execFileSync(
      'protoc',
      [
        `--proto_path=${folder}`,
        `--plugin=protoc-gen-es=${here('node_modules/.bin/protoc-gen-es')}`,
        `--es_out=${here('src/gen')}`,
        '--es_opt=target=ts,import_extension=none',
        ...Object.keys(files),
      ],
      { stdio: 'inherit' },
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

if (Math.min(...outputs.map(time)) < Math.max(...inputs.map(time)))
  generate(split(readFileSync(here(source), 'utf8')));
