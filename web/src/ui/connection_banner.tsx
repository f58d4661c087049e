// The banner that reports connection problems. It overlays the conversation, so the messages do not shift.
// Its text is in an ARIA live region, whose changes screen readers announce. That region exists even while
// there is no problem, so that the first text counts as a change. The number of waiting messages is outside
// the region, so that a new number does not cause another announcement.
import { WaitIcon, WarningIcon } from './controls/icons';
import { useView } from './state/view_state';
import { bannerText, waitingText } from './text/labels';

export function Banner() {
  const { app } = useView();
  const { kind } = app.connection.value;
  const text = bannerText(kind);
  const waiting = waitingText(app.queuedCount.value);
  return (
    <div
      class={text === null ? 'banner-slot' : `banner-slot banner banner-${text.tone}`}
      {...(text !== null && { 'data-connection': kind })}
    >
      {text !== null && (text.tone === 'info' ? <WaitIcon /> : <WarningIcon />)}
      <span role="status">
        {text !== null && (
          <>
            <strong>{text.headline}</strong> {text.detail}
          </>
        )}
      </span>
      {text !== null && waiting !== '' && <span class="banner-waiting">{waiting}</span>}
    </div>
  );
}
