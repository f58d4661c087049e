// A button that copies a link into this chat. It reports the result in place, because a toast would be hidden
// behind a dialog.
import { useState } from 'preact/hooks';
import { appUrl, fragmentOf, type Route } from '../state/routes';
import { copyText } from './clipboard';
import { SmallButton } from './form_controls';

export function CopyLinkButton({ route }: { readonly route: Omit<Route, 'cluster'> }) {
  const [status, setStatus] = useState('');
  const address = appUrl() + fragmentOf({ ...route, cluster: false });
  const copy = async (): Promise<void> => setStatus((await copyText(address)) ? 'Copied.' : address);
  return (
    <>
      <SmallButton click={() => void copy()}>Copy link</SmallButton>
      <span class="field-hint" role="status">
        {status}
      </span>
    </>
  );
}
