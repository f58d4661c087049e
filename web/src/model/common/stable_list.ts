// Keeps the identity of objects whose content has not changed, so that the views can skip rendering them.
import { computed, type ReadonlySignal } from '@preact/signals';

// Compares trees of plain objects, arrays, dates and primitive values.
export function isSameData(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  if (one instanceof Date) return Number(one) === Number(other);
  const entries = Object.entries(one);
  return (
    entries.length === Object.keys(other).length &&
    entries.every(([name, value]) => isSameData(value, (other as Record<string, unknown>)[name]))
  );
}

// Like `computed` for a list. An element whose content is unchanged stays the same object, and if no element
// has changed, the list stays the same array.
export function stableList<T>(
  build: () => readonly T[],
  keyOf: (element: T) => unknown,
): ReadonlySignal<readonly T[]> {
  let current: readonly T[] = [];
  return computed(() => {
    const known = new Map(current.map((element) => [keyOf(element), element]));
    const next = build().map((element) => {
      const before = known.get(keyOf(element));
      return before !== undefined && isSameData(before, element) ? before : element;
    });
    if (next.length !== current.length || next.some((element, at) => element !== current[at])) current = next;
    return current;
  });
}
