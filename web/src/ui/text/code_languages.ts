// The languages in which code blocks are highlighted, and the other names that people use for them.

const kAliases = {
  bash: 'sh zsh',
  c: 'h',
  cpp: 'c++ cc cxx hpp',
  csharp: 'cs c#',
  css: 'scss',
  diff: 'patch',
  dockerfile: 'docker',
  go: 'golang',
  ini: 'toml',
  java: '',
  javascript: 'js jsx mjs',
  json: 'jsonc',
  kotlin: 'kt',
  makefile: '',
  php: '',
  protobuf: 'proto',
  python: 'py',
  ruby: 'rb',
  rust: 'rs',
  shell: 'console',
  sql: '',
  swift: '',
  typescript: 'ts tsx',
  xml: 'html svg',
  yaml: 'yml',
} as const;

export type Language = keyof typeof kAliases;

const kByName = new Map(
  Object.entries(kAliases).flatMap(([language, aliases]) =>
    [language, ...(aliases.match(/\S+/gu) ?? [])].map((name) => [name, language as Language]),
  ),
);

export const languageOf = (info: string): Language | undefined => kByName.get(info.toLowerCase());
