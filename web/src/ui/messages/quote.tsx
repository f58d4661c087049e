// A quoted message: its sender and its first line.
import type { QuotedMessage } from '../../model/contract/messages';
import { Name } from '../controls/avatar';
import { plainText, spansOf } from '../text/markdown_parser';

export function Quote({ of: { sender, senderId, text } }: { readonly of: QuotedMessage }) {
  if (sender === '') return <span class="quote-text">Message unavailable</span>;
  return (
    <>
      <b>
        <Name name={sender} id={senderId} />
      </b>{' '}
      <span class="quote-text" dir="auto">
        {plainText(spansOf(text))}
      </span>
    </>
  );
}
