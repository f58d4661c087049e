// The admin dialog, with tabs for general settings, invitations, users, rooms, login, bots, hooks, the audit log and the
// cluster's health.
import { useEffect, useState } from 'preact/hooks';
import type { Admin } from '../../model/contract/accounts';
import { Dialog } from '../controls/dialog';
import { RadioGroup, Switch } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { useView } from '../state/view_state';
import { dateTimeLabel } from '../text/time_format';
import { Bots } from './bots_tab';
import { General } from './general_tab';
import { Health } from './health_tab';
import { Hooks } from './hooks_tab';
import { Invitations } from './invitations_tab';
import { LoginTab } from './login_tab';
import { People } from './people_tab';
import { RoomsTab } from './rooms_tab';

const kTabs = {
  chat: 'General',
  invitations: 'Invitations',
  people: 'People',
  manage_rooms: 'Rooms',
  login: 'Login',
  bots: 'Bots',
  hooks: 'Hooks',
  log: 'Audit log',
  health: 'Health',
};

function AuditLog({ admin }: { readonly admin: Admin }) {
  const [adminsOnly, setAdminsOnly] = useState(false);
  return (
    <section class="section">
      <Switch label="Admin actions only" on={adminsOnly} change={setAdminsOnly} />
      <PagedList
        loadPage={(page) => admin.auditLog(adminsOnly, page)}
        deps={[adminsOnly]}
        emptyText="No entries yet."
        row={({ description, at, device, address }) => (
          <Entry title={description} details={[at && dateTimeLabel(at), device, address]} />
        )}
      />
    </section>
  );
}

export function AdminDialog({ tab }: { readonly tab: keyof typeof kTabs }) {
  const {
    app: { access },
    dialog,
  } = useView();
  useEffect(() => {
    void access.refreshAdminStatus();
  }, [access, tab]);
  const admin = access.admin.value;
  const Tab = {
    chat: General,
    invitations: Invitations,
    people: People,
    manage_rooms: RoomsTab,
    login: LoginTab,
    bots: Bots,
    hooks: Hooks,
    log: AuditLog,
    health: Health,
  }[tab];
  return (
    <Dialog
      title="Manage this chat"
      class="admin-dialog"
      close={() => {
        dialog.value = null;
      }}
    >
      <RadioGroup
        label="Section"
        options={kTabs}
        chosen={tab}
        choose={(chosen) => {
          dialog.value = chosen;
        }}
      />
      <div class="dialog-body" key={tab}>
        {admin ? <Tab admin={admin} /> : <p>You're no longer an admin.</p>}
      </div>
    </Dialog>
  );
}
