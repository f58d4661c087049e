// The form in the admin's "Hooks" tab that creates a hook of any kind.
import { useState } from 'preact/hooks';
import type { HookKind, HookSettings, Secret } from '../../model/contract/integrations';
import { ErrorNotice, RadioGroup, Switch } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { RoomSelect, type AdminProps } from './integration_controls';
import { hookProblems, kMaxDescriptionChars, type HookProblems } from './integration_text';

const kKindDescriptions: Readonly<Record<HookKind, string>> = {
  incoming:
    'Gives you a URL at which other software posts into a room. Tools that can post to Slack work with it.',
  outgoing: "Calls your URL for each message from a person, and posts the response as the bot's reply.",
  command: "Calls your URL when someone sends the command, and posts the response as the bot's reply.",
};

const kEmptyHook: HookSettings = {
  kind: 'incoming',
  bot: '',
  command: '',
  description: '',
  url: '',
  mentionsOnly: false,
};

interface FieldsProps {
  readonly hook: HookSettings;
  readonly problems: HookProblems;
  readonly edit: (change: Partial<HookSettings>) => void;
}

// The form fields that only outgoing hooks and slash commands have.
function ReceiverFields({ hook, problems, edit }: FieldsProps) {
  return (
    <>
      {hook.kind === 'command' && (
        <Field
          label="Command"
          name="hook-command"
          autocomplete="off"
          hint="For example /deploy."
          value={hook.command}
          error={problems.command}
          change={(command) => edit({ command })}
        />
      )}
      <Field
        label="URL to call"
        name="hook-url"
        autocomplete="off"
        hint="It must use HTTPS. A private address works only if the person who runs the servers has allowed it."
        value={hook.url}
        error={problems.url}
        change={(url) => edit({ url })}
      />
      {hook.kind === 'outgoing' && (
        <Switch
          label="Only messages for the bot"
          hint="These are direct messages, and messages that mention or quote the bot."
          on={hook.mentionsOnly}
          change={(mentionsOnly) => edit({ mentionsOnly })}
        />
      )}
    </>
  );
}

function HookFields(props: FieldsProps) {
  const { hook, problems, edit } = props;
  return (
    <>
      <Field
        label="Bot"
        name="hook-bot"
        autocomplete="off"
        hint={`The author of the hook's messages. "alerts" means alerts-bot, which is created and added to the room if necessary.`}
        value={hook.bot}
        error={problems.bot}
        change={(bot) => edit({ bot })}
      />
      <div class="buttons inline-form">
        <RoomSelect
          label="Room"
          noRoomText={
            hook.kind === 'incoming' ? 'Choose a room' : "All of the bot's rooms and direct messages"
          }
          chosen={hook.room}
          choose={(room) => edit({ room })}
        />
      </div>
      <ErrorNotice text={problems.room} />
      {hook.kind !== 'incoming' && <ReceiverFields {...props} />}
      <Field
        label="Description"
        name="hook-description"
        autocomplete="off"
        isProse
        hint={hook.kind === 'command' ? 'Optional. Shown to people who type a slash.' : 'Optional.'}
        maxLength={kMaxDescriptionChars}
        value={hook.description}
        change={(description) => edit({ description })}
      />
    </>
  );
}

interface NewHookFormProps extends AdminProps {
  readonly reload: () => void;
  readonly created: (hook: HookSettings, secret: Secret) => void;
  readonly cancel: () => void;
}

export function NewHookForm({ admin, reload, created, cancel }: NewHookFormProps) {
  const { run, problem } = useAction();
  const [hook, setHook] = useState(kEmptyHook);
  const [problems, setProblems] = useState<HookProblems>({});
  const edit = (change: Partial<HookSettings>): void => {
    setHook((before) => ({ ...before, ...change }));
    setProblems({});
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    const found = hookProblems(hook);
    setProblems(found);
    if (Object.values(found).some(Boolean)) return;
    run(
      () => admin.createHook(hook).finally(reload),
      (secret) => created(hook, secret),
    );
  };
  return (
    <form onSubmit={submit}>
      <RadioGroup<HookKind>
        label="Kind of hook"
        options={{ incoming: 'Incoming', outgoing: 'Outgoing', command: 'Slash command' }}
        chosen={hook.kind}
        choose={(kind) => edit({ kind })}
      />
      <p>{kKindDescriptions[hook.kind]}</p>
      <HookFields hook={hook} problems={problems} edit={edit} />
      <ErrorNotice text={problem} />
      <div class="dialog-actions">
        <button type="button" class="button" onClick={cancel}>
          Cancel
        </button>
        <button type="submit" class="button button-main">
          Create hook
        </button>
      </div>
    </form>
  );
}
