// Reports that a part of the web app could not be downloaded. After an upgrade the nodes no longer have the
// parts of the old release, so only a reload helps.
import { useState } from 'preact/hooks';
import './load_failure.css';

export function LoadFailure() {
  const [isDismissed, setDismissed] = useState(false);
  if (isDismissed) return null;
  return (
    <div class="load-failure" role="alert">
      <span>
        Part of Parley couldn't be loaded. Check your connection, then reload. Your drafts are kept.
      </span>
      <button type="button" class="button" onClick={() => location.reload()}>
        Reload
      </button>
      <button type="button" class="button" onClick={() => setDismissed(true)}>
        Dismiss
      </button>
    </div>
  );
}
