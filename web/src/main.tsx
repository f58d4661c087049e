// The entry point of the web app.
import { render } from 'preact';

import { createApp } from './model/app';
import { registerServiceWorker } from './model/browser/service_worker_registration';
import { AppRoot, conversationPart } from './ui/app_root';
import { onDemand } from './ui/loading/loader';
import { loadPlainText } from './ui/text/plain_text';

const rarelyUsed = onDemand(() => import('./model/rarely_used'));
const root = document.getElementById('app');
if (root) {
  const app = createApp({
    plainText: loadPlainText,
    loadRarelyUsed: () => rarelyUsed.load(),
    timelines: () => conversationPart.peek()?.timelines,
  });
  render(<AppRoot app={app} />, root);
}
registerServiceWorker();
