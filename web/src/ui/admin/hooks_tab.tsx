// The admin's "Hooks" tab: a form for a new hook, and all hooks with their recent deliveries.
import { useRef, useState } from 'preact/hooks';
import { botNameOf } from '../../model/common/names';
import type { Hook, HookSettings, Secret } from '../../model/contract/integrations';
import { ConfirmButton } from '../controls/confirm_button';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { BackIcon } from '../controls/icons';
import { PagedList } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { appUrl, isThisMachine } from '../state/routes';
import { DeliveryList, SecretBox, WithIntegrations, type AdminProps } from './integration_controls';
import { hookLabels, kMaxDescriptionChars, urlProblem } from './integration_text';
import { NewHookForm } from './new_hook_form';

interface ShownSecret {
  readonly hook: HookSettings;
  readonly secret: Secret;
}

function HookSecret({ hook, secret, dismiss }: ShownSecret & { readonly dismiss: () => void }) {
  const owner = `hook ${String(secret.id)} of ${botNameOf(hook.bot)}`;
  if (hook.kind !== 'incoming')
    return (
      <SecretBox title={`Signing secret for ${owner}`} noun="secret" secret={secret.value} dismiss={dismiss}>
        <p>
          This secret is shown only once. Your receiver can verify each call with it and a library for
          Standard Webhooks.
        </p>
      </SecretBox>
    );
  const url = new URL(`hooks/${secret.value}`, appUrl()).href;
  return (
    <SecretBox title={`URL for ${owner}`} noun="URL" secret={url} dismiss={dismiss}>
      <p>
        This URL is shown only once. Anyone who has it can post into the room.
        {isThisMachine() && ` It points to ${location.hostname}, so it works only on this computer.`} To try
        it, run:
      </p>
      <code class="mono">{`curl -H 'Content-Type: application/json' -d '{"text": "Hello"}' '${url}'`}</code>
    </SecretBox>
  );
}

interface HookProps extends AdminProps {
  readonly hook: Hook;
  readonly reload: () => void; // Reloads the list of hooks.
  readonly showSecret: (secret: Secret) => void;
  readonly hideSecret: () => void; // Removes this hook's secret from the screen, if it is shown.
}

function EditHook({ admin, hook, reload, close }: HookProps & { readonly close: () => void }) {
  const { run, problem } = useAction();
  const [description, setDescription] = useState(hook.description);
  const [url, setUrl] = useState(hook.url);
  const [urlError, setUrlError] = useState<string>();
  const hasUrl = hook.kind !== 'incoming';
  const save = (event: Event): void => {
    event.preventDefault();
    const found = hasUrl ? urlProblem(url) : undefined;
    setUrlError(found);
    const change = { description: description.trim(), ...(hasUrl && { url: url.trim() }) };
    if (found === undefined) run(() => admin.updateHook(hook.id, change).finally(reload), close);
  };
  return (
    <form onSubmit={save}>
      <Field
        label="Description"
        name="edited-description"
        autocomplete="off"
        isProse
        focusRequest={1}
        maxLength={kMaxDescriptionChars}
        value={description}
        change={setDescription}
      />
      {hasUrl && (
        <Field
          label="URL to call"
          name="edited-url"
          autocomplete="off"
          value={url}
          error={urlError}
          change={setUrl}
        />
      )}
      <ErrorNotice text={problem} />
      <div class="dialog-actions">
        <button type="button" class="button" onClick={close}>
          Cancel
        </button>
        <button type="submit" class="button button-main">
          Save
        </button>
      </div>
    </form>
  );
}

function HookDetails(props: HookProps) {
  const { admin, hook, reload, showSecret, hideSecret } = props;
  const { run, problem } = useAction();
  const [isEditing, setEditing] = useState(false);
  const secretName = hook.kind === 'incoming' ? 'URL' : 'secret';
  return (
    <div class="section entry-actions">
      {hook.url !== '' && (
        <p>
          This hook calls <span class="mono">{hook.url}</span>
          {hook.mentionsOnly &&
            ' only for direct messages to the bot, and for messages that mention or quote the bot'}
        </p>
      )}
      {!hook.enabled && hook.url !== '' && (
        <p>
          An admin has disabled this hook, or its receiver has responded with HTTP 410. The audit log says
          which.
        </p>
      )}
      <div class="buttons">
        <SmallButton
          click={() => run(() => admin.updateHook(hook.id, { enabled: !hook.enabled }).finally(reload))}
        >
          {hook.enabled ? 'Disable' : 'Enable'}
        </SmallButton>
        <SmallButton click={() => setEditing(!isEditing)}>Edit</SmallButton>
        <ConfirmButton
          label={`Rotate ${secretName}…`}
          title={`Rotate this hook's ${secretName}?`}
          text={`You get a new ${secretName}, and the old one stops working at once.`}
          action="Rotate"
          confirm={() => run(() => admin.rotateHookSecret(hook.id), showSecret)}
        />
        <ConfirmButton
          label="Delete…"
          title="Delete this hook?"
          text="It stops working at once. Its bot and its messages are kept."
          action="Delete"
          confirm={() => run(() => admin.deleteHook(hook.id).finally(reload), hideSecret)}
        />
      </div>
      <ErrorNotice text={problem} />
      {isEditing && <EditHook {...props} close={() => setEditing(false)} />}
      <DeliveryList title="Recent deliveries" load={() => admin.deliveries(hook.id)} />
    </div>
  );
}

function HookRow(props: HookProps) {
  const { hook } = props;
  const { title, details } = hookLabels(hook);
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <div>
          <b>
            <bdi>{title}</bdi>
          </b>
          <p>{details}</p>
        </div>
        {!hook.enabled && <span class="tag">Disabled</span>}
        <BackIcon />
      </button>
      {isOpen && <HookDetails {...props} />}
    </li>
  );
}

function HooksView({ admin }: AdminProps) {
  const [reloads, setReloads] = useState(0);
  // The form for a new hook starts closed, because the open form would push the existing hooks off the
  // screen.
  const [isCreating, setCreating] = useState(false);
  const newButton = useRef<HTMLButtonElement>(null);
  // The new secret is shown outside the list, so that it stays on screen even if the list fails to reload.
  const [shown, setShown] = useState<ShownSecret>();
  const reload = (): void => setReloads((count) => count + 1);
  return (
    <>
      <section class="section">
        <p>Hooks let other software post into a room, or respond to messages and slash commands.</p>
        <div class="buttons">
          <button
            ref={newButton}
            type="button"
            class="button"
            aria-expanded={isCreating}
            onClick={() => setCreating(!isCreating)}
          >
            New hook…
          </button>
        </div>
        {isCreating && (
          <NewHookForm
            admin={admin}
            reload={reload}
            created={(hook, secret) => {
              setCreating(false);
              setShown({ hook, secret });
            }}
            cancel={() => {
              setCreating(false);
              newButton.current?.focus();
            }}
          />
        )}
        {shown && <HookSecret {...shown} dismiss={() => setShown(undefined)} />}
      </section>
      <section class="section">
        <h3>Hooks</h3>
        <PagedList
          loadPage={() => admin.hooks()}
          deps={[reloads]}
          emptyText="No hooks yet."
          row={(hook) => (
            <HookRow
              key={hook.id}
              admin={admin}
              hook={hook}
              reload={reload}
              showSecret={(secret) => setShown({ hook, secret })}
              hideSecret={() => setShown((now) => (now?.secret.id === hook.id ? undefined : now))}
            />
          )}
        />
      </section>
    </>
  );
}

export const Hooks = () => <WithIntegrations view={HooksView} />;
