// Shows the result of a query, its error, or that it is still loading.
import type { ComponentChildren } from 'preact';
import type { Outcome } from '../../model/contract/common';
import { ErrorNotice } from './form_controls';

export function Loaded<T>({
  from,
  children,
}: {
  readonly from: Outcome<T> | undefined;
  readonly children: (value: T) => ComponentChildren;
}) {
  if (from === undefined) return <p role="status">Loading…</p>;
  return from.ok ? <>{children(from.value)}</> : <ErrorNotice text={from.message} />;
}
