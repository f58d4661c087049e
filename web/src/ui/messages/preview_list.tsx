// The read-only messages of a public room that the user has not joined.
import { useMemo } from 'preact/hooks';
import type { Timeline } from '../../model/contract/messages';
import type { Room } from '../../model/contract/team';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { actionsFor } from './message_actions';
import { MessageList } from './message_list';
import type { ConversationRules } from './message_permissions';

const kRules: ConversationRules = {
  inRoom: true,
  isClosed: true,
  isModerator: false,
  hasActivity: false,
  isPreview: true,
};

export function PreviewList({ timeline, room }: { readonly timeline: Timeline; readonly room: Room }) {
  const view = useView();
  const team = useTeam();
  const actions = useMemo(() => actionsFor(view, team, timeline), [view, team, timeline]);
  return <MessageList timeline={timeline} room={room} actions={actions} rules={kRules} />;
}
