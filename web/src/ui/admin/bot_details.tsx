// The part of the admin's "Bots" tab that opens below a bot: its rooms, its tokens and its settings.
import { useState } from 'preact/hooks';
import type { Admin } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import type { Bot, BotRoom, BotSettings, BotToken, Secret } from '../../model/contract/integrations';
import { ConfirmButton } from '../controls/confirm_button';
import { ErrorNotice, SmallButton, Switch } from '../controls/form_controls';
import { Entry } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';
import { dateTimeLabel } from '../text/time_format';
import { RoomSelect, type AdminProps } from './integration_controls';
import { kMaxDescriptionChars, roomLabel } from './integration_text';

const kMaxLabelChars = 64;

export interface BotProps extends AdminProps {
  readonly bot: Bot;
  readonly reload: () => void; // Reloads the list of bots.
  readonly showToken: (token: Secret) => void;
  // Hides the secret on screen if it belongs to one of these tokens. Called when the tokens stop working.
  readonly hideTokens: (ids: readonly bigint[]) => void;
}

// Like useAction, but then reloads the bots. It reloads even after a failure, as the outcome may be unknown.
function useBotAction({ reload }: BotProps) {
  const { run, problem } = useAction();
  const change = <T,>(act: () => Promise<Outcome<T>>, then?: (value: T) => void): void =>
    run(() => act().finally(reload), then);
  return { change, problem };
}

function BotRooms(props: BotProps) {
  const { admin, bot } = props;
  const { change, problem } = useBotAction(props);
  const [chosen, setChosen] = useState<BotRoom>();
  const setMember = ({ id }: BotRoom, isMember: boolean): void =>
    change(
      () => admin.setBotRoom(bot.id, id, isMember),
      () => setChosen(undefined),
    );
  return (
    <>
      <h3>Rooms</h3>
      <p>The bot's tokens and hooks reach only these rooms, and the bot's direct messages.</p>
      {bot.rooms.length > 0 && (
        <ul class="entries">
          {bot.rooms.map((room) => (
            <Entry key={room.id} title={roomLabel(room)} details={[]}>
              <SmallButton click={() => setMember(room, false)}>Remove</SmallButton>
            </Entry>
          ))}
        </ul>
      )}
      <div class="buttons inline-form">
        <RoomSelect
          label="Room to add"
          noRoomText="Choose a room"
          excluded={bot.rooms}
          chosen={chosen}
          choose={setChosen}
        />
        <button
          type="button"
          class="button"
          disabled={!chosen}
          onClick={() => chosen && setMember(chosen, true)}
        >
          Add to room
        </button>
      </div>
      <ErrorNotice text={problem} />
    </>
  );
}

interface TokenEntryProps {
  readonly token: BotToken;
  readonly rotate: () => void;
  readonly revoke: () => void;
}

function TokenEntry({ token: { id, label, issuedAt }, rotate, revoke }: TokenEntryProps) {
  return (
    <Entry title={label || 'No label'} details={[`Token ${String(id)}`, issuedAt && dateTimeLabel(issuedAt)]}>
      <span class="buttons entry-buttons">
        <ConfirmButton
          label="Rotate…"
          title="Rotate this token?"
          text="You get a new token, and the old one stops working at once. To avoid an interruption, create a second token instead and revoke this one later."
          action="Rotate"
          confirm={rotate}
        />
        <ConfirmButton
          label="Revoke…"
          title="Revoke this token?"
          text="Programs that use it stop working at once."
          action="Revoke"
          confirm={revoke}
        />
      </span>
    </Entry>
  );
}

function BotTokens(props: BotProps) {
  const { admin, bot, showToken, hideTokens } = props;
  const { change, problem } = useBotAction(props);
  const [label, setLabel] = useState('');
  const create = (event: Event): void => {
    event.preventDefault();
    change(
      () => admin.createToken(bot.id, label.trim()),
      (token) => {
        setLabel('');
        showToken(token);
      },
    );
  };
  const revoke = (id: bigint): void =>
    change(
      () => admin.revokeToken(bot.id, id),
      () => hideTokens([id]),
    );
  return (
    <>
      <h3>Tokens</h3>
      {bot.tokens.length > 0 && (
        <ul class="entries">
          {bot.tokens.map((token) => (
            <TokenEntry
              key={token.id}
              token={token}
              rotate={() => change(() => admin.rotateToken(bot.id, token.id), showToken)}
              revoke={() => revoke(token.id)}
            />
          ))}
        </ul>
      )}
      <form onSubmit={create}>
        <Field
          label="Label for a new token"
          name="token-label"
          autocomplete="off"
          hint="Optional. Say where the token is used."
          maxLength={kMaxLabelChars}
          value={label}
          change={setLabel}
        />
        <ErrorNotice text={problem} />
        <div class="dialog-actions">
          <button type="submit" class="button">
            Create token
          </button>
        </div>
      </form>
    </>
  );
}

function BotSettingsForm(props: BotProps) {
  const { admin, bot } = props;
  const { change, problem } = useBotAction(props);
  const [edited, setEdited] = useState<BotSettings>();
  const [saved, setSaved] = useState<BotSettings>();
  const settings = edited ?? bot;
  const save = (event: Event): void => {
    event.preventDefault();
    setEdited(settings);
    change(
      () => admin.updateBot(bot.id, settings),
      () => setSaved(settings),
    );
  };
  return (
    <>
      <h3>Settings</h3>
      <form onSubmit={save}>
        <Field
          label="About the bot"
          name="bot-about"
          autocomplete="off"
          isProse
          hint="Shown in the bot's profile."
          maxLength={kMaxDescriptionChars}
          value={settings.about}
          change={(about) => setEdited({ ...settings, about })}
        />
        <Switch
          label="May start direct conversations"
          hint="A bot can always answer people who have written to it."
          on={settings.startsConversations}
          change={(startsConversations) => setEdited({ ...settings, startsConversations })}
        />
        <ErrorNotice text={problem} />
        <div class="dialog-actions">
          <p role="status">{saved === settings && 'Saved.'}</p>
          <button type="submit" class="button">
            Save settings
          </button>
        </div>
      </form>
    </>
  );
}

// This component needs `accounts`, the admin's interface for accounts, because a bot is disabled with the
// same call as a person.
function BotStatus({ accounts, ...props }: BotProps & { readonly accounts: Admin }) {
  const { admin, bot, hideTokens } = props;
  const { change, problem } = useBotAction(props);
  return (
    <>
      <div class="buttons">
        {bot.disabled ? (
          <SmallButton click={() => change(() => accounts.setStatus(bot, 'member'))}>Enable bot</SmallButton>
        ) : (
          <ConfirmButton
            label="Disable bot…"
            title={`Disable ${bot.name}?`}
            text="Its tokens and hooks stop working until you enable it again."
            action="Disable"
            confirm={() => change(() => accounts.setStatus(bot, 'disabled'))}
          />
        )}
        <ConfirmButton
          label="Delete bot…"
          title={`Delete ${bot.name}?`}
          text="This also deletes its tokens, its hooks and the direct messages that it received. The messages that it sent are kept. You can't undo this."
          action="Delete"
          confirm={() =>
            change(
              () => admin.deleteBot(bot.id),
              () => hideTokens(bot.tokens.map(({ id }) => id)),
            )
          }
        />
      </div>
      <ErrorNotice text={problem} />
    </>
  );
}

export function BotDetails(props: BotProps) {
  const accounts = useView().app.access.admin.value;
  return (
    <div class="section entry-actions">
      <BotRooms {...props} />
      <BotTokens {...props} />
      <BotSettingsForm {...props} />
      {accounts && <BotStatus {...props} accounts={accounts} />}
    </div>
  );
}
