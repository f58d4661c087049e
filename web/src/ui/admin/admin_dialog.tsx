// The admin dialog, with tabs for invitations, users and the audit log.
import { useEffect, useState } from 'preact/hooks';
import type { Admin } from '../../model/contract/accounts';
import { Entry, Listing } from '../controls/paged_list';
import { Choices, SmallButton, Switch } from '../controls/form_controls';
import { Dialog } from '../controls/dialog';
import { momentLabel } from '../text/time_format';
import { Invitations } from './invitations_tab';
import { People } from './people_tab';
import { useView } from '../state/view_state';

const kParts = { invitations: 'Invitations', people: 'People', log: 'Audit log' };

function AuditLog({ admin }: { readonly admin: Admin }) {
  const [adminsOnly, setAdminsOnly] = useState(false);
  return (
    <section class="section">
      <Switch label="Admin actions only" on={adminsOnly} change={setAdminsOnly} />
      <Listing ask={(page) => admin.auditLog(adminsOnly, page)} about={[adminsOnly]} none="No entries yet."
        row={({ sentence, at, device, address }) => <Entry title={sentence} details={[at && momentLabel(at), device, address]} />} />
    </section>
  );
}

export function Manage({ part }: { readonly part: keyof typeof kParts }) {
  const { app: { access }, dialog } = useView();
  useEffect(() => { void access.checkStanding(); }, [access, part]);
  const admin = access.admin.value;
  const Part = { invitations: Invitations, people: People, log: AuditLog }[part];
  return (
    <Dialog title="Manage this chat" class="manage" close={() => { dialog.value = null; }}>
      <Choices label="Section" among={kParts} chosen={part} choose={(chosen) => { dialog.value = chosen; }} />
      <div class="dialog-body" key={part}>{admin ? <Part admin={admin} /> : <p>You're no longer an admin.</p>}</div>
    </Dialog>
  );
}

// The admin's buttons below the conversation list.
export function ManageButtons() {
  const { app, dialog } = useView();
  return app.access.admin.value === undefined ? null : (
    <div class="sidebar-prompt">
      <SmallButton click={() => { dialog.value = 'invitations'; }}>Invite people</SmallButton>
      <SmallButton click={() => { dialog.value = 'people'; }}>Manage</SmallButton>
    </div>
  );
}
