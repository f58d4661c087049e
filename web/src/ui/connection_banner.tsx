// The banner that reports connection problems. It overlays the content, so the layout does not shift. Its
// live region always exists and holds only fixed text, so screen readers announce it once. The number of
// waiting messages is outside that region.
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
