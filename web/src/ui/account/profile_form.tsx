// The form for the user's picture, display name and "About you" line.
import { useState } from 'preact/hooks';
import { Avatar } from '../controls/avatar';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { AvatarPicker } from '../files/avatar_picker';
import { useAction } from '../state/query_hooks';
import { useProfile, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';

export function ProfileForm({ saved }: { readonly saved?: () => void }) {
  const { me, people } = useTeam();
  const profile = useProfile(me);
  const [typed, setTyped] = useState<{ readonly displayName?: string; readonly about?: string }>({});
  const [stored, setStored] = useState<typeof typed>();
  const { run, problem } = useAction();
  const { displayName = '', about = '' } = { ...profile, ...typed };
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        run(
          () => people.updateProfile(typed),
          () => {
            setStored(typed);
            saved?.();
          },
        );
      }}
    >
      <AvatarPicker pictureId={profile?.pictureId}>
        {saved && profile && <Avatar name={profile.name} id={me} size={40} />}
      </AvatarPicker>
      <Field
        label="Display name"
        name="display-name"
        autocomplete="name"
        isProse
        first={saved !== undefined}
        hint="Shown next to your account name."
        value={displayName}
        change={(value) => setTyped({ ...typed, displayName: value })}
      />
      <Field
        label="About you"
        name="about"
        autocomplete="off"
        isProse
        hint="A short line about what you do or when you're available."
        value={about}
        change={(value) => setTyped({ ...typed, about: value })}
      />
      <ErrorNotice text={problem} />
      <div class="dialog-actions">
        <p role="status">{stored === typed && 'Saved.'}</p>
        <button type="submit" class={saved ? 'button button-main' : 'button'}>
          Save profile
        </button>
      </div>
    </form>
  );
}

export function ProfileDialog() {
  const { dialog } = useView();
  const close = (): void => {
    dialog.value = null;
  };
  return (
    <Dialog title="Your profile" close={close}>
      <div class="dialog-body">
        <div class="section">
          <ProfileForm saved={close} />
        </div>
      </div>
    </Dialog>
  );
}
