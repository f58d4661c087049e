// The types of markdown-it's own rules, which @types/markdown-it does not declare.

declare module 'markdown-it/lib/rules_block/*.mjs' {
  const rule: import('markdown-it/lib/parser_block.mjs').RuleBlock;
  export default rule;
}

declare module 'markdown-it/lib/rules_inline/*.mjs' {
  const rule: import('markdown-it/lib/parser_inline.mjs').RuleInline;
  export default rule;
}
