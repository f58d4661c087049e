// What the login screen shows while the chat has no accounts. The first account becomes the admin.
import { useState } from 'preact/hooks';
import type { ChatInfo, Registration } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import { RadioGroup } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useView } from '../state/view_state';

export const kFirstAccountIntro = 'This is the first account, so you become the admin of this chat.';
export const kMaxChatNameChars = 64;

interface WelcomeProps {
  readonly registration: Registration;
  readonly start: () => void;
}

export function Welcome({ registration, start }: WelcomeProps) {
  return registration === 'open' ? (
    <>
      <h1>Set up your chat</h1>
      <p>
        No one is here yet. Create the first account to become the admin. You can then name the chat and
        choose who may join.
      </p>
      <button type="button" class="button button-main" onClick={start}>
        Create an account
      </button>
    </>
  ) : (
    <>
      <h1>This chat needs its first admin</h1>
      <p>
        The first account becomes the admin, and can only be created with the operator's invitation link. If
        you run this chat, get the link on one of its servers:
      </p>
      <code class="mono login-command">
        {registration === 'closed' && 'parley admin registration invitation --data FOLDER\n'}
        parley admin invite --data FOLDER
      </code>
      <p class="login-hint">FOLDER is the node's data folder. Open the printed link in this browser.</p>
    </>
  );
}

// Returns the form fields in which the first admin chooses the chat's name and who may register, and a
// `register` function that creates the account and then saves those choices. In a chat that has accounts,
// there are no such fields.
export function useFirstSetup(chat: ChatInfo) {
  const view = useView();
  const { access } = view.app;
  const [chatName, setChatName] = useState('');
  const [registration, setRegistration] = useState<Registration>();
  const apply = async (): Promise<string | undefined> => {
    await access.refreshAdminStatus();
    const admin = access.admin.peek();
    if (!admin) return 'Your choices were not saved, because this account is not known to be the admin.';
    const outcomes = [
      registration && (await admin.setRegistration(registration)),
      chatName.trim() === '' ? undefined : await admin.setChatName(chatName.trim()),
    ];
    const failure = outcomes.find((outcome) => outcome?.ok === false);
    return failure && `${failure.message} You can try again under Manage.`;
  };
  const register = async (name: string, password: string, invitation?: string): Promise<Outcome> => {
    const outcome = await view.app.register(name, password, invitation);
    if (outcome.ok && (registration !== undefined || chatName.trim() !== ''))
      void apply().then((problem) => problem && view.showToast(problem));
    return outcome;
  };
  const fields = chat.hasNoAccounts && (
    <>
      <Field
        label="Chat name"
        name="chat-name"
        autocomplete="off"
        isProse
        hint="Your team or organization, for example (optional)."
        maxLength={kMaxChatNameChars}
        value={chatName}
        change={setChatName}
      />
      <div class="field">
        <b class="field-label">Who else can create an account</b>
        <RadioGroup<Exclude<Registration, 'closed'>>
          label="Who else can create an account"
          options={{ open: 'Anyone', invitation: 'Invited people' }}
          chosen={(registration ?? chat.registration) === 'open' ? 'open' : 'invitation'}
          choose={setRegistration}
        />
      </div>
    </>
  );
  return { fields, register };
}
