// A quoted message: its sender and the beginning of its text.
import type { QuotedMessage } from '../../model/contract/messages';
import { Name } from '../controls/avatar';
import { plainText } from '../text/plain_text';

interface QuoteProps {
  readonly of: QuotedMessage;
  readonly withoutSender?: boolean;
}

export function Quote({ of: { sender, senderId, text }, withoutSender = false }: QuoteProps) {
  if (sender === '') return <span class="quote-text">Message unavailable</span>;
  return (
    <>
      {!withoutSender && (
        <b>
          <Name name={sender} id={senderId} />
        </b>
      )}{' '}
      <span class="quote-text" dir="auto">
        {plainText(text)}
      </span>
    </>
  );
}
