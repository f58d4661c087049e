// A button that copies a link to a place in this chat. It shows the result at the button, because a toast
// would be hidden behind an open dialog.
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
