// Keeps a dialog open while a request is in progress. Closing the dialog would not cancel the request, but would hide
// the result, which may be an error or recovery codes that are returned only once.
import { useLayoutEffect, useState } from 'preact/hooks';
import { kWriteActionTimeout_ms } from '../../model/contract/common';
import { useKeepDialogOpen } from './dialog';

// While `isBusy` is true, keeps the surrounding dialog open, for at most kWriteActionTimeout_ms after the first attempt
// to close it. The limit is needed because an action can also wait for something without a timeout, such as a passkey
// prompt.
//
// The caller must render `refusalNotice`, which explains the refusal. While `refuse` is defined, a Cancel button must
// call it instead of closing the dialog.
export function useRefusalToClose(isBusy: boolean) {
  const [phase, setPhase] = useState<'not_asked' | 'refusing' | 'expired'>('not_asked');
  useLayoutEffect(() => {
    if (!isBusy) setPhase('not_asked');
    if (!isBusy || phase !== 'refusing') return undefined;
    const timer = setTimeout(() => setPhase('expired'), kWriteActionTimeout_ms);
    return () => clearTimeout(timer);
  }, [isBusy, phase]);
  const refuse = isBusy && phase !== 'expired' ? () => setPhase('refusing') : undefined;
  useKeepDialogOpen(refuse);
  const refusalNotice = isBusy && phase === 'refusing' && (
    <div class="notice" role="status">
      The request is still in progress. Please wait for the result.
    </div>
  );
  return { refuse, refusalNotice };
}
