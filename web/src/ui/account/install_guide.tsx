// The dialog that explains how to install the web app on this device.
import { useEffect, useState } from 'preact/hooks';
import { Dialog } from '../controls/dialog';
import { useView } from '../state/view_state';
import { installPrompt, isIos } from './installation';

// Adds a <link> element that names the app's icon. iOS reads that element when the user chooses "Add to Home
// Screen". The element is not in index.html, because the icon would then count towards the size of the first
// view.
function addHomeScreenIcon(): void {
  if (document.querySelector('link[rel=apple-touch-icon]')) return;
  const link = document.createElement('link');
  link.rel = 'apple-touch-icon';
  link.href = 'apple-touch-icon.png';
  document.head.append(link);
}

function IosSteps() {
  return (
    <>
      <p>
        On an iPhone or iPad, Parley can notify you only from the Home Screen, and needs iOS 16.4 or later.
      </p>
      <ol class="steps">
        <li>
          Tap the browser's <b>Share</b> button, a square with an arrow. It may be in the <b>⋯</b> menu.
        </li>
        <li>
          Choose <b>Add to Home Screen</b>, and then <b>Add</b>.
        </li>
        <li>Open Parley from the Home Screen, and log in there.</li>
        <li>
          Tap <b>Notify me</b>, or turn on <b>Show notifications</b> in Settings. Then choose <b>Allow</b>.
        </li>
      </ol>
    </>
  );
}

function MenuSteps() {
  return (
    <ol class="steps">
      <li>Open the browser's menu.</li>
      <li>
        Choose <b>Install app</b> or <b>Add to Home screen</b>. In Safari on a Mac, choose <b>File</b> and
        then <b>Add to Dock</b>. If there is no such item, Parley may be installed already.
      </li>
      <li>
        Open Parley, and turn on <b>Notify me when Parley is closed</b> in Settings.
      </li>
    </ol>
  );
}

function BrowserSteps() {
  const [isDone, setDone] = useState(false);
  useEffect(() => {
    const lifetime = new AbortController();
    addEventListener('appinstalled', () => setDone(true), { signal: lifetime.signal });
    return () => lifetime.abort();
  }, []);
  const offer = installPrompt.value;
  const install = (): void => {
    installPrompt.value = undefined; // The browser allows only one use of each offer.
    void offer?.prompt().catch(() => undefined);
  };
  if (isDone)
    return (
      <p role="status">
        Parley is installed. Open it, and turn on <b>Notify me when Parley is closed</b> in Settings.
      </p>
    );
  return (
    <>
      <p>As an app, Parley has its own icon and window. Notifications also work without installing it.</p>
      {offer ? (
        <div class="dialog-actions">
          <button type="button" class="button button-main" data-first-focus onClick={install}>
            Install
          </button>
        </div>
      ) : (
        <MenuSteps />
      )}
    </>
  );
}

export function InstallGuide() {
  const { dialog } = useView();
  useEffect(addHomeScreenIcon, []);
  return (
    <Dialog
      title="Install Parley"
      close={() => {
        dialog.value = null;
      }}
    >
      <div class="dialog-body" tabIndex={0} role="group" aria-label="Steps">
        <section class="section">{isIos() ? <IosSteps /> : <BrowserSteps />}</section>
      </div>
    </Dialog>
  );
}
