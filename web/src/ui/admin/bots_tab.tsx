// The admin's "Bots" tab: a form for a new bot, and the list of all bots.
import { useState } from 'preact/hooks';
import type { Bot, Secret } from '../../model/contract/integrations';
import { Avatar } from '../controls/avatar';
import { ErrorNotice } from '../controls/form_controls';
import { BackIcon } from '../controls/icons';
import { PagedList } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { plural } from '../text/labels';
import { BotDetails, type BotProps } from './bot_details';
import { SecretBox, WithIntegrations, type AdminProps } from './integration_controls';
import { botNameProblem } from './integration_text';

interface NewBotProps extends AdminProps {
  readonly reload: () => void;
  readonly created: (id: bigint) => void;
}

function NewBot({ admin, reload, created }: NewBotProps) {
  const { run, problem } = useAction();
  const [name, setName] = useState('');
  const [nameProblem, setNameProblem] = useState<string>();
  const submit = (event: Event): void => {
    event.preventDefault();
    const found = botNameProblem(name);
    setNameProblem(found);
    if (found !== undefined) return;
    run(
      () => admin.createBot(name).finally(reload),
      (id) => {
        setName('');
        created(id);
      },
    );
  };
  return (
    <form onSubmit={submit}>
      <Field
        label="Name of a new bot"
        name="bot-name"
        autocomplete="off"
        hint={`Parley adds "-bot" to the name, so that a bot can't pass for a person.`}
        value={name}
        error={nameProblem}
        change={(typed) => {
          setName(typed);
          setNameProblem(undefined);
        }}
      />
      <ErrorNotice text={problem} />
      <div class="dialog-actions">
        <button type="submit" class="button button-main">
          Create bot
        </button>
      </div>
    </form>
  );
}

function BotRow({
  isOpen,
  toggle,
  ...props
}: BotProps & { readonly isOpen: boolean; readonly toggle: () => void }) {
  const { id, name, disabled, rooms, tokens } = props.bot;
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={toggle}>
        <Avatar name={name} id={id} size={32} gone={disabled} />
        <div>
          <b>{name}</b>
          <p>{`${plural(rooms.length, 'room', 'rooms')} · ${plural(tokens.length, 'token', 'tokens')}`}</p>
        </div>
        {disabled && <span class="tag">Disabled</span>}
        <BackIcon />
      </button>
      {isOpen && <BotDetails {...props} />}
    </li>
  );
}

function BotsView({ admin }: AdminProps) {
  const [reloads, setReloads] = useState(0);
  const [openId, setOpenId] = useState<bigint>();
  // The new token is shown outside the list, so that it stays on screen even if the list fails to reload.
  const [shown, setShown] = useState<{ readonly bot: Bot; readonly token: Secret }>();
  const reload = (): void => setReloads((count) => count + 1);
  return (
    <>
      <section class="section">
        <p>A bot is an account that a program uses. To post alerts from other software, a hook is enough.</p>
        <NewBot admin={admin} reload={reload} created={setOpenId} />
        {shown && (
          <SecretBox
            title={`Token for ${shown.bot.name}`}
            noun="token"
            secret={shown.token.value}
            dismiss={() => setShown(undefined)}
          >
            <p>
              This token is shown only once. Anyone who has it can act as the bot. A program sends it in the
              header "Authorization: Bearer TOKEN".
            </p>
          </SecretBox>
        )}
      </section>
      <section class="section">
        <h3>Bots</h3>
        <PagedList
          loadPage={() => admin.bots()}
          deps={[reloads]}
          emptyText="No bots yet."
          row={(bot) => (
            <BotRow
              key={bot.id}
              admin={admin}
              bot={bot}
              isOpen={bot.id === openId}
              toggle={() => setOpenId(bot.id === openId ? undefined : bot.id)}
              reload={reload}
              showToken={(token) => setShown({ bot, token })}
              hideTokens={(ids) => setShown((now) => (now && ids.includes(now.token.id) ? undefined : now))}
            />
          )}
        />
      </section>
    </>
  );
}

export const Bots = () => <WithIntegrations view={BotsView} />;
