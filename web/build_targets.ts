// The browsers for which Vite builds the web app, the lab's page and the pages of the view tests.
export const kBuildTargets = {
  target: 'es2022',
  // These are the oldest browser versions that support the CSS function light-dark(), with which the style
  // sheets define their colors. If older versions were listed, Vite would rewrite that function so that the
  // whole page has one color scheme. The picture viewer, which is always dark, would then turn light.
  cssTarget: ['chrome123', 'edge123', 'firefox120', 'safari17.5', 'ios17.5'],
};
