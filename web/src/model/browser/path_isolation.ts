// One origin can serve the web apps of several clusters under different paths. This wrapper prefixes the
// names of localStorage keys, databases and channels with the path, so that those apps do not share data.
import type { Platform } from './platform';

export function isolateByPath(platform: Platform): Platform {
  const { pathname } = new URL(platform.origin);
  if (pathname === '/') return platform;
  const prefix = `${pathname} `;
  const { keyValue, indexedDB } = platform;
  return {
    ...platform,
    keyValue: {
      get: (name) => keyValue.get(prefix + name),
      set: (name, value) => keyValue.set(prefix + name, value),
      onChange: (changed) =>
        keyValue.onChange((name) => {
          if (name.startsWith(prefix)) changed(name.slice(prefix.length));
        }),
    },
    indexedDB: indexedDB && { open: (name, version) => indexedDB.open(prefix + name, version) },
    channel: (name) => platform.channel(prefix + name),
  };
}
