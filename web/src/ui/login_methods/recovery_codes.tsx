// Shows new recovery codes, which the cluster returns only once.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { copyText } from '../controls/clipboard';
import { useKeepDialogOpen } from '../controls/dialog';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { appUrl } from '../state/routes';

export function RecoveryCodes({
  codes,
  done,
}: {
  readonly codes: readonly string[];
  readonly done: () => void;
}) {
  const [status, setStatus] = useState('');
  const [warning, setWarning] = useState<string>();
  useKeepDialogOpen(() =>
    setWarning(
      "Save your codes first, because they can't be shown again. Then choose “I've saved my codes”.",
    ),
  );
  // Reloading or closing the tab would lose the codes, so make the browser ask first.
  useLayoutEffect(() => {
    const warn = (event: BeforeUnloadEvent): void => event.preventDefault();
    window.addEventListener('beforeunload', warn);
    return () => window.removeEventListener('beforeunload', warn);
  }, []);
  const download = useRef<HTMLAnchorElement>(null);
  useEffect(() => download.current?.focus(), []);
  const lines = codes.join('\n');
  const file = `Recovery codes for ${appUrl()}\nEach code works once.\n\n${lines}\n`;
  const copy = async (): Promise<void> =>
    setStatus((await copyText(lines)) ? 'Copied.' : 'Select the codes and copy them.');
  return (
    <div class="stack">
      <ErrorNotice text={warning} />
      <p>
        <strong>Save your recovery codes.</strong> If you lose your phone or passkey, each code lets you log
        in once. They won't be shown again.
      </p>
      <ul class="recovery-codes mono" aria-label="Recovery codes">
        {codes.map((code) => (
          <li key={code}>{code}</li>
        ))}
      </ul>
      <div class="buttons">
        <a
          ref={download}
          class="button button-small"
          download="parley-recovery-codes.txt"
          href={`data:text/plain;charset=utf-8,${encodeURIComponent(file)}`}
        >
          Download
        </a>
        <SmallButton click={() => void copy()}>Copy codes</SmallButton>
        <span class="field-hint" role="status">
          {status}
        </span>
      </div>
      <div class="dialog-actions">
        <button type="button" class="button button-main" onClick={done}>
          I've saved my codes
        </button>
      </div>
    </div>
  );
}
