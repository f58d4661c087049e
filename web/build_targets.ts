// The browsers for which Vite builds the web app, the lab's page and the pages of the view tests.
export const kBuildTargets = {
  target: 'es2022',
  // The first releases that support the CSS function light-dark(), which defines the colors. For older
  // browsers, Vite would replace that function with variables that are resolved once, at the root element.
  // An element could then not have its own color scheme, as the picture viewer does.
  cssTarget: ['chrome123', 'edge123', 'firefox120', 'safari17.5', 'ios17.5'],
};
