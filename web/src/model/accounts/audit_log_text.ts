// Describes an audit log entry in a sentence.
import { Action, type AuditEntry } from '../../gen/parley/v1/api_pb';

export function sentenceOf({ action, actor, subject, linkId }: AuditEntry): string {
  const who = actor || 'The operator';
  const owner = subject || actor;
  const link = `link ${linkId.toString()}`;
  switch (action) {
    case Action.REGISTERED: return `${owner} created an account${linkId === 0n ? '' : ` with ${link}`}.`;
    case Action.LOGGED_IN: return `${owner} logged in.`;
    case Action.LOGGED_OUT: return `${owner} logged out.`;
    case Action.CHANGED_PASSWORD: return `${owner} changed their password.`;
    case Action.DELETED_ACCOUNT: return `${owner} deleted their account.`;
    case Action.RESET_PASSWORD: return `The password of ${owner} was reset with ${link}.`;
    case Action.WRONG_PASSWORD: return `Somebody tried a wrong password${subject && ` for ${subject}`}.`;
    case Action.ENDED_SESSIONS: return `${who} logged ${owner === actor ? '' : `${owner} `}out on one or more devices.`;
    case Action.OPENED_REGISTRATION: return `${who} opened registration to anyone.`;
    case Action.REQUIRED_INVITATIONS: return `${who} limited registration to invited people.`;
    case Action.CLOSED_REGISTRATION: return `${who} closed registration.`;
    case Action.CREATED_INVITATION: return `${who} made an invitation (${link}).`;
    case Action.CREATED_RESET_LINK: return `${who} made a password link for ${subject} (${link}).`;
    case Action.REVOKED_LINK: return `${who} revoked ${link}.`;
    case Action.MADE_MEMBER: return `${who} made ${subject} a member.`;
    case Action.MADE_ADMIN: return `${who} made ${subject} an admin.`;
    case Action.DISABLED: return `${who} disabled the account of ${subject}.`;
    case Action.SET_FILE_LIMITS: return `${who} changed the limits for files.`;
    case Action.DELETED_FILES: return `${who} deleted files of ${subject}.`;
    default: return `${who} did something that only a newer page can name.`;
  }
}
