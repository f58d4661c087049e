// The controls that the admin's views of bots, hooks and push share.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ListPage, Outcome } from '../../model/contract/common';
import type { BotRoom, Delivery, IntegrationAdmin } from '../../model/contract/integrations';
import { copyText } from '../controls/clipboard';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { useIntegrations } from '../state/use_integrations';
import { useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { deliveryDetails, deliveryTitle } from './integration_text';

export interface AdminProps {
  readonly admin: IntegrationAdmin;
}

// Renders `view` once the model's code for bots and hooks has been downloaded.
export function WithIntegrations({ view: View }: { readonly view: (props: AdminProps) => JSX.Element }) {
  const integrations = useIntegrations();
  if (integrations === undefined) return <p>Loading…</p>;
  return integrations.ok ? (
    <View admin={integrations.value.admin} />
  ) : (
    <ErrorNotice text={integrations.message} />
  );
}

interface SecretBoxProps {
  readonly title: string;
  readonly noun: string; // Names the secret in the button's label, as in "Copy token".
  readonly secret: string;
  readonly dismiss: () => void;
  readonly children: ComponentChildren;
}

// Shows a new secret. The copy button takes the focus, which also scrolls the secret into view.
export function SecretBox({ title, noun, secret, dismiss, children }: SecretBoxProps) {
  const [copyStatus, setCopyStatus] = useState('');
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    setCopyStatus('');
    button.current?.focus();
  }, [secret]);
  const copy = async (): Promise<void> => {
    setCopyStatus((await copyText(secret)) ? 'Copied.' : `Select the ${noun} and copy it.`);
  };
  // Closing the box removes the button that has the focus, so first move the focus to the first button of the
  // surrounding section.
  const close = (): void => {
    button.current?.closest('section')?.querySelector('button')?.focus();
    dismiss();
  };
  return (
    <div class="created-link" role="group" aria-label={title}>
      <strong>{title}</strong>
      <code class="mono">{secret}</code>
      <div class="buttons">
        <button
          ref={button}
          type="button"
          class="button button-small button-main"
          onClick={() => void copy()}
        >
          Copy {noun}
        </button>
        <SmallButton click={close}>Dismiss</SmallButton>
        <p role="status">{copyStatus}</p>
      </div>
      {children}
    </div>
  );
}

interface RoomSelectProps {
  readonly label: string;
  readonly noRoomText: string; // The first option, which chooses no room.
  readonly excluded?: readonly BotRoom[];
  readonly chosen: BotRoom | undefined;
  readonly choose: (room: BotRoom | undefined) => void;
}

// Offers the rooms to which the admin can add a bot. This component gets its styles only inside an element of
// the class "inline-form".
export function RoomSelect({ label, noRoomText, excluded = [], chosen, choose }: RoomSelectProps) {
  const { rooms } = useTeam();
  const all = useQuery(() => rooms.browse(), []);
  const offered = (all?.ok ? all.value : [])
    .filter(({ id, group, archived }) => !group && !archived && !excluded.some((room) => room.id === id))
    .sort((a, b) => a.name.localeCompare(b.name));
  return (
    <>
      <label class="field-label">
        {label}
        <select
          value={String(chosen?.id ?? '')}
          onChange={({ currentTarget }) =>
            choose(offered.find(({ id }) => String(id) === currentTarget.value))
          }
        >
          <option value="">{noRoomText}</option>
          {offered.map(({ id, name }) => (
            <option key={id} value={String(id)}>
              {`#${name}`}
            </option>
          ))}
        </select>
      </label>
      {all?.ok === false && <ErrorNotice text={all.message} />}
    </>
  );
}

interface DeliveryListProps {
  readonly title: string;
  readonly load: () => Promise<Outcome<ListPage<Delivery>>>;
}

export function DeliveryList({ title, load }: DeliveryListProps) {
  const [refreshes, setRefreshes] = useState(0);
  return (
    <>
      <div class="title-row">
        <h3 class="title-row-text">{title}</h3>
        <SmallButton click={() => setRefreshes(refreshes + 1)}>Refresh</SmallButton>
      </div>
      <PagedList
        loadPage={load}
        deps={[refreshes]}
        emptyText="Nothing to show. Each server keeps these entries only until it restarts."
        row={(delivery) => (
          <Entry
            title={<span class={delivery.succeeded ? '' : 'entry-failed'}>{deliveryTitle(delivery)}</span>}
            details={deliveryDetails(delivery)}
          />
        )}
      />
    </>
  );
}
