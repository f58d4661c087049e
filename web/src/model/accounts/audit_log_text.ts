// Describes an audit log entry in a sentence.
import { Action, type AuditEntry } from '../../gen/parley/v1/on_demand_pb';
import { retentionLabel } from '../common/retention';

// Describes the actions on bots, hooks, push, rate limits and imports. Returns undefined for any other action.
function describeIntegrationEntry(
  { action, subject, objectId, room }: AuditEntry,
  who: string,
): string | undefined {
  const token = `token ${objectId.toString()} of ${subject}`;
  const hook = `hook ${objectId.toString()} of ${subject}`;
  const roomName = room === '' ? 'a private room' : `#${room}`;
  switch (action) {
    case Action.CREATED_BOT:
      return `${who} created the bot ${subject}.`;
    case Action.UPDATED_BOT:
      return `${who} changed the settings of ${subject}.`;
    case Action.ADDED_BOT_TO_ROOM:
      return `${who} added ${subject} to ${roomName}.`;
    case Action.REMOVED_BOT_FROM_ROOM:
      return `${who} removed ${subject} from ${roomName}.`;
    case Action.CREATED_TOKEN:
      return `${who} created ${token}.`;
    case Action.ROTATED_TOKEN:
      return `${who} rotated ${token}.`;
    case Action.REVOKED_TOKEN:
      return `${who} revoked ${token}.`;
    case Action.CREATED_HOOK:
      return `${who} created ${hook}.`;
    case Action.UPDATED_HOOK:
      return `${who} changed, enabled or disabled ${hook}.`;
    case Action.ROTATED_HOOK_SECRET:
      return `${who} rotated the secret for ${hook}.`;
    case Action.DELETED_HOOK:
      return `${who} deleted ${hook}.`;
    case Action.HOOK_GONE:
      return `Parley disabled ${hook}, because its receiver responded with HTTP 410.`;
    case Action.ENABLED_PUSH:
      return `${who} turned on push notifications.`;
    case Action.DISABLED_PUSH:
      return `${who} turned off push notifications.`;
    case Action.SET_RATE_LIMITS:
      return `${who} changed the rate limits.`;
    case Action.STARTED_IMPORT:
      return `${who} started an import.`;
    case Action.LINKED_IMPORTED_PERSON:
      return `${who} gave an imported person's history to ${subject}.`;
    default:
      return undefined;
  }
}

// Describes the actions on the login policy, single sign-on, second factors and device logins. Returns
// undefined for any other action.
function describeLoginEntry({ action, actor, subject }: AuditEntry, who: string): string | undefined {
  const owner = subject || actor;
  const account = owner === actor ? 'their account' : `${owner}'s account`;
  switch (action) {
    case Action.SET_LOGIN_POLICY:
      return `${who} changed the login policy.`;
    case Action.SET_SSO_PROVIDER:
      return `${who} configured single sign-on.`;
    case Action.REMOVED_SSO_PROVIDER:
      return `${who} turned off single sign-on.`;
    case Action.LINKED_SSO:
      return `${who} linked ${account} to single sign-on.`;
    case Action.UNLINKED_SSO:
      return `${who} unlinked ${account} from single sign-on.`;
    case Action.LOGGED_IN_WITH_SSO:
      return `${owner} logged in with single sign-on.`;
    case Action.MADE_ADMIN_BY_SSO:
      return `${owner} became an admin through the admin rule of single sign-on.`;
    case Action.MADE_MEMBER_BY_SSO:
      return `${owner} stopped being an admin through the admin rule of single sign-on.`;
    case Action.ADDED_SECOND_FACTOR:
      return `${owner} added a second factor.`;
    case Action.REMOVED_SECOND_FACTOR:
      return `${owner} removed a second factor.`;
    case Action.RESET_SECOND_FACTORS:
      return `${who} reset ${subject}'s second factors.`;
    case Action.CREATED_RECOVERY_CODES:
      return `${owner} replaced their recovery codes.`;
    case Action.USED_RECOVERY_CODE:
      return `${owner} logged in with a recovery code.`;
    case Action.WRONG_SECOND_FACTOR:
      return `Someone entered ${owner}'s correct password, and then a wrong code.`;
    case Action.APPROVED_DEVICE_LOGIN:
      return `${owner} approved a login of another program.`;
    default:
      return undefined;
  }
}

// Describes renames and erasures of accounts, deletions of rooms, and changes of retention periods. Returns
// undefined for any other action.
function describeErasureEntry(
  { action, subject, room, roomId, retentionDays }: AuditEntry,
  who: string,
): string | undefined {
  const roomName = room === '' ? 'a private or deleted room' : `#${room}`;
  switch (action) {
    case Action.RENAMED_ACCOUNT:
      return `${who} renamed the account that is now called ${subject}.`;
    case Action.ERASED_ACCOUNT:
      return `${who} erased a person (${subject}), and kept their messages.`;
    case Action.ERASED_ACCOUNT_AND_MESSAGES:
      return `${who} erased a person (${subject}) and their messages.`;
    case Action.DELETED_ROOM:
      return `${who} deleted room ${roomId.toString()}.`;
    case Action.SET_RETENTION:
      return `${who} set ${roomId === 0n ? 'the chat' : roomName} to keep messages ${retentionLabel(retentionDays)}.`;
    case Action.REMOVED_ROOM_RETENTION:
      return `${who} set ${roomName} to follow the chat's retention period.`;
    default:
      return undefined;
  }
}

export function describeAuditEntry(entry: AuditEntry): string {
  const { action, actor, subject, linkId, room } = entry;
  const who = actor || 'The operator';
  const owner = subject || actor;
  const link = `link ${linkId.toString()}`;
  const roomName = room === '' ? 'a room that is now private or deleted' : `#${room}`;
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
      return owner === actor ? `${owner} deleted their account.` : `${who} deleted the bot ${subject}.`;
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
      return (
        describeIntegrationEntry(entry, who) ??
        describeLoginEntry(entry, who) ??
        describeErasureEntry(entry, who) ??
        `${who} performed an action that this version of the app doesn't recognize.`
      );
  }
}
