// The sections of the admin's "General" tab for push notifications and rate limits.
import { useState } from 'preact/hooks';
import type { RateLimits } from '../../model/contract/integrations';
import { ErrorNotice, Switch } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useAction, useQuery } from '../state/query_hooks';
import { DeliveryList, WithIntegrations, type AdminProps } from './integration_controls';
import { parseLimit, typedLimitOf, type TypedLimit } from './integration_text';

function PushPolicy({ admin, wasEnabled }: AdminProps & { readonly wasEnabled: boolean }) {
  const { run, problem } = useAction();
  const [isEnabled, setEnabled] = useState(wasEnabled);
  const [showsFailures, setShowsFailures] = useState(false);
  const change = (on: boolean): void =>
    run(async () => {
      setEnabled(on);
      const outcome = await admin.setPushEnabled(on);
      if (!outcome.ok) setEnabled(!on);
      return outcome;
    });
  return (
    <section class="section">
      <h3>Push notifications</h3>
      <Switch
        label="Send push notifications"
        hint="They reach people while Parley is closed, and pass in encrypted form through the push services of Apple, Google, Microsoft and Mozilla."
        on={isEnabled}
        change={change}
      />
      <ErrorNotice text={problem} />
      {showsFailures ? (
        <DeliveryList title="Recent failed pushes" load={() => admin.failedPushes()} />
      ) : (
        <p>
          <button type="button" class="text-button" onClick={() => setShowsFailures(true)}>
            Show recent failures
          </button>
        </p>
      )}
    </section>
  );
}

interface LimitFieldsProps {
  readonly subject: string;
  readonly limit: TypedLimit;
  readonly change: (limit: TypedLimit) => void;
}

function LimitFields({ subject, limit, change }: LimitFieldsProps) {
  return (
    <div class="field-pair">
      <Field
        label={`${subject}: per minute`}
        name={`${subject}-per-minute`}
        autocomplete="off"
        placeholder="No limit"
        value={limit.perMinute}
        change={(perMinute) => change({ ...limit, perMinute })}
      />
      <Field
        label={`${subject}: burst`}
        name={`${subject}-burst`}
        autocomplete="off"
        value={limit.burst}
        change={(burst) => change({ ...limit, burst })}
      />
    </div>
  );
}

function RateLimitForm({ admin, stored }: AdminProps & { readonly stored: RateLimits }) {
  const { run, problem } = useAction();
  const [typed, setTyped] = useState({
    bots: typedLimitOf(stored.bots),
    people: typedLimitOf(stored.people),
  });
  const [saved, setSaved] = useState<typeof typed>();
  const [isInvalid, setInvalid] = useState(false);
  const save = (event: Event): void => {
    event.preventDefault();
    const [bots, people] = [parseLimit(typed.bots), parseLimit(typed.people)];
    setInvalid(!bots || !people);
    if (bots && people)
      run(
        () => admin.setRateLimits({ bots, people }),
        () => setSaved(typed),
      );
  };
  return (
    <section class="section">
      <h3>Rate limits</h3>
      <p>
        These limit how many messages, edits and reactions each bot, incoming hook or person can send. The
        burst is the number allowed at once after a pause. Leave "per minute" empty for no limit.
      </p>
      <form onSubmit={save}>
        <LimitFields
          subject="Bots and hooks"
          limit={typed.bots}
          change={(bots) => setTyped({ ...typed, bots })}
        />
        <LimitFields
          subject="People"
          limit={typed.people}
          change={(people) => setTyped({ ...typed, people })}
        />
        <ErrorNotice text={isInvalid ? 'Enter whole numbers of at most 1,000,000.' : problem} />
        <div class="dialog-actions">
          <p role="status">{saved === typed && 'Saved.'}</p>
          <button type="submit" class="button">
            Save limits
          </button>
        </div>
      </form>
    </section>
  );
}

function SettingsView({ admin }: AdminProps) {
  const settings = useQuery(() => admin.settings(), []);
  if (settings === undefined) return <p>Loading…</p>;
  if (!settings.ok) return <p>Push notifications and rate limits can't be shown. {settings.message}</p>;
  return (
    <>
      <PushPolicy admin={admin} wasEnabled={settings.value.isPushEnabled} />
      <RateLimitForm admin={admin} stored={settings.value} />
    </>
  );
}

export const IntegrationSettings = () => <WithIntegrations view={SettingsView} />;
