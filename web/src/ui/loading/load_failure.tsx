// Shows a notice if a part of the web app could not be downloaded. The notice offers to reload the page,
// because an upgrade can cause this failure. A tab that was opened before the upgrade requests the parts of
// the old release, which the nodes no longer have. Only a reload helps then, because it starts the new
// release.
import { render } from 'preact';
import { useEffect } from 'preact/hooks';
import './load_failure.css';

let host: HTMLElement | undefined;
let reporters = 0;

function Notice() {
  return (
    <div class="load-failure" role="alert">
      <span>
        Part of Parley couldn't be loaded. Check your connection, then reload. Your drafts are kept.
      </span>
      <button type="button" class="button" onClick={() => location.reload()}>
        Reload
      </button>
      <button type="button" class="button" onClick={() => host?.remove()}>
        Dismiss
      </button>
    </div>
  );
}

// Reports that a part of the app could not be downloaded. The component renders nothing where it is placed.
// All mounted instances share one notice with a Reload button, which stays until the user dismisses it or the
// last instance unmounts.
export function LoadFailure() {
  useEffect(() => {
    if (reporters === 0) {
      host = document.body.appendChild(document.createElement('div'));
      render(<Notice />, host);
    }
    reporters += 1;
    return () => {
      reporters -= 1;
      if (reporters === 0) host?.remove();
    };
  }, []);
  return null;
}
