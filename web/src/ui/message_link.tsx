// Shown while the permanent link to a message is looked up, and if the link leads nowhere.
import { useEffect, useState } from 'preact/hooks';
import { SmallButton } from './controls/form_controls';
import { useQuery } from './state/query_hooks';
import { parseRoute } from './state/routes';
import { useTeam } from './state/team_context';
import { useView } from './state/view_state';

const kIncomplete = 'The link is incomplete. Check that you copied all of it.';
const kNotFound =
  "The message was deleted, or it is in a conversation that you can't see, such as a private room. Ask the person who gave you the link.";

export function MessageLink({ messageId }: { readonly messageId: bigint }) {
  const view = useView();
  const { messages } = useTeam();
  const [tries, setTries] = useState(0);
  const isLive = view.app.connection.value.kind === 'live';
  const found = useQuery(() => (messageId === 0n ? undefined : messages.locate(messageId)), [tries, isLive]);
  useEffect(() => {
    if (!found?.ok || view.linkedMessage.peek() !== messageId) return;
    view.openMessage({
      ...found.value,
      messageId,
      isActivity: parseRoute(location.hash).isActivity ?? false,
    });
  }, [found]);
  const failure = found?.ok === false ? found : undefined;
  const isMissing = failure?.reason === 'MESSAGE_NOT_FOUND';
  const problem = messageId === 0n ? kIncomplete : isMissing ? kNotFound : failure?.message;
  return (
    <section class="main-pane" aria-label="Conversation">
      <div class="empty">
        <h2>{problem === undefined ? 'Loading…' : "This message can't be shown"}</h2>
        <p role="status">{problem}</p>
        {failure && !isMissing && <SmallButton click={() => setTries(tries + 1)}>Try again</SmallButton>}
        <SmallButton click={() => view.closeConversation()}>Back to conversations</SmallButton>
      </div>
    </section>
  );
}
