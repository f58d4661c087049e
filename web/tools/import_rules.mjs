// ESLint rules for the imports between the files of src/. The rules also apply to type-only imports, because
// a programmer must understand the imported types in order to understand the file that imports them.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';

import ts from 'typescript';

const sourceRoot = resolve(import.meta.dirname, '../src');
const nameOf = (path) => relative(sourceRoot, path) || '.';

// Returns the source file that an import refers to, or undefined for a package or a style sheet.
function resolveImport(importer, specifier) {
  if (!specifier.startsWith('.')) return undefined;
  const base = resolve(dirname(importer), specifier);
  return [`${base}.ts`, `${base}.tsx`].find(existsSync);
}

// Returns ESLint visitors that call `check` for each import or re-export of another source file.
function visitImports(context, check) {
  const visit = ({ source }) => {
    const target = typeof source?.value === 'string' && resolveImport(context.filename, source.value);
    if (target) check(source, target);
  };
  return {
    ImportDeclaration: visit,
    ImportExpression: visit,
    ExportNamedDeclaration: visit,
    ExportAllDeclaration: visit,
  };
}

// Returns a chain of imports that leads from `file` to `goal`, or undefined if there is none.
function findChain(file, goal, visited) {
  if (file === goal) return [file];
  if (visited.has(file)) return undefined;
  visited.add(file);
  for (const { fileName } of ts.preProcessFile(readFileSync(file, 'utf8')).importedFiles) {
    const next = resolveImport(file, fileName);
    const chain = next && findChain(next, goal, visited);
    if (chain) return [file, ...chain];
  }
  return undefined;
}

const noCycle = {
  create(context) {
    const visited = new Set();
    return visitImports(context, (node, target) => {
      const chain = findChain(target, context.filename, visited);
      if (!chain) return;
      const cycle = [context.filename, ...chain].map(nameOf).join(' -> ');
      context.report({ node, message: `Import cycle: ${cycle}` });
    });
  },
};

// This rule takes one option: a list of all folders of src/, starting with the lowest layer. A file may
// import only from its own folder and from folders that come earlier in the list.
const folderOrder = {
  meta: { schema: [{ type: 'array', items: { type: 'string' } }] },
  create(context) {
    const [order] = context.options;
    const folder = nameOf(dirname(context.filename));
    if (!order.includes(folder)) {
      const message = `Add ${folder} to the folder order in eslint.config.js.`;
      return { Program: (node) => context.report({ node, message }) };
    }
    return visitImports(context, (node, target) => {
      const imported = nameOf(dirname(target));
      if (order.indexOf(imported) <= order.indexOf(folder)) return;
      context.report({ node, message: `${folder} must not import from ${imported}. See web/src/README.md.` });
    });
  },
};

export default { rules: { 'no-cycle': noCycle, 'folder-order': folderOrder } };
