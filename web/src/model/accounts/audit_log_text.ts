// Describes an audit log entry in a sentence.
import { Action, type AuditEntry } from '../../gen/parley/v1/api_pb';

export function describeAuditEntry({ action, actor, subject, linkId, room }: AuditEntry): string {
  const who = actor || 'The operator';
  const owner = subject || actor;
  const link = `link ${linkId.toString()}`;
  const roomName = room === '' ? 'a room that is now private' : `#${room}`;
  switch (action) {
    case Action.REGISTERED:
      return `${owner} created an account${linkId === 0n ? '' : ` with ${link}`}.`;
    case Action.LOGGED_IN:
      return `${owner} logged in.`;
    case Action.LOGGED_OUT:
      return `${owner} logged out.`;
    case Action.CHANGED_PASSWORD:
      return `${owner} changed their password.`;
    case Action.DELETED_ACCOUNT:
      return `${owner} deleted their account.`;
    case Action.RESET_PASSWORD:
      return `The password of ${owner} was reset with ${link}.`;
    case Action.WRONG_PASSWORD:
      return `Failed password attempt${subject && ` for ${subject}`}.`;
    case Action.ENDED_SESSIONS:
      return `${who} logged ${owner === actor ? '' : `${owner} `}out on one or more devices.`;
    case Action.OPENED_REGISTRATION:
      return `${who} opened registration to anyone.`;
    case Action.REQUIRED_INVITATIONS:
      return `${who} restricted registration to invited people.`;
    case Action.CLOSED_REGISTRATION:
      return `${who} closed registration.`;
    case Action.CREATED_INVITATION:
      return `${who} created an invitation (${link}).`;
    case Action.CREATED_RESET_LINK:
      return `${who} created a reset link for ${subject} (${link}).`;
    case Action.REVOKED_LINK:
      return `${who} revoked ${link}.`;
    case Action.MADE_MEMBER:
      return `${who} made ${subject} a member.`;
    case Action.MADE_ADMIN:
      return `${who} made ${subject} an admin.`;
    case Action.DISABLED:
      return `${who} disabled ${subject}'s account.`;
    case Action.SET_FILE_LIMITS:
      return `${who} changed the file limits.`;
    case Action.DELETED_FILES:
      return `${who} deleted files uploaded by ${subject}.`;
    case Action.SET_CHAT_NAME:
      return `${who} changed the chat's name.`;
    case Action.ADDED_DEFAULT_ROOM:
      return `${who} added ${roomName} to the default rooms.`;
    case Action.REMOVED_DEFAULT_ROOM:
      return `${who} removed ${roomName} from the default rooms.`;
    default:
      return `${who} performed an action that this version of the app doesn't recognize.`;
  }
}
