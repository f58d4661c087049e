// The "Files" section of the settings: the user's storage use and uploads, and for admins the limits.
import { useState } from 'preact/hooks';
import { sizeLabel } from '../../model/common/file_types';
import type { Admin } from '../../model/contract/accounts';
import type { FileLimits, ShownFile, StorageUsage } from '../../model/contract/files';
import { ConfirmDialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { DeleteIcon } from '../controls/icons';
import { PagedList } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useAction, useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { FileCard } from './file_card';

const kLimits = [
  ['fileBytes', 'Per file (MB)', 1e6],
  ['accountBytes', 'Per person (GB)', 1e9],
  ['clusterBytes', 'Total (GB)', 1e9],
] as const;
const isNumber = (text = '0'): boolean => /^\s*\d{1,7}(\.\d+)?\s*$/u.test(text);

function Usage({ label, used, of }: { readonly label: string; readonly used: bigint; readonly of: bigint }) {
  return (
    <label class="storage-usage field-hint">
      {label} {sizeLabel(used)} of {sizeLabel(of)}.<progress max={Number(of)} value={Number(used)} />
    </label>
  );
}

interface LimitsProps {
  readonly admin: Admin;
  readonly usage: StorageUsage;
  readonly changed: () => void;
}

function Limits({ admin, usage, changed }: LimitsProps) {
  // The values that the admin has typed, keyed by the name of the limit. Only the limits that the admin has
  // edited are sent to the cluster.
  const [typed, setTyped] = useState<Partial<Record<keyof FileLimits, string>>>({});
  const [stored, setStored] = useState<typeof typed>();
  const { run, problem } = useAction();
  const save = (event: Event): void => {
    event.preventDefault();
    if (!Object.values(typed).every(isNumber)) return;
    const limits = Object.fromEntries(
      kLimits
        .filter(([name]) => name in typed)
        .map(([name, , unit]) => [name, BigInt(Math.round(Number(typed[name]) * unit))]),
    );
    run(
      () => admin.setFileLimits(limits),
      () => {
        setStored(typed);
        changed();
      },
    );
  };
  return (
    <form onSubmit={save}>
      <h3>File limits</h3>
      <Usage label="Total used:" used={usage.clusterUsedBytes} of={usage.clusterBytes} />
      <div class="storage-limits">
        {kLimits.map(([name, label, unit]) => (
          <Field
            label={label}
            name={name}
            autocomplete="off"
            value={typed[name] ?? String(Number(usage[name]) / unit)}
            error={isNumber(typed[name]) ? undefined : 'Enter a number, such as 2.5.'}
            change={(value) => setTyped({ ...typed, [name]: value })}
          />
        ))}
      </div>
      <ErrorNotice text={problem} />
      <div class="dialog-actions">
        <p role="status">{stored === typed && 'Saved.'}</p>
        <button type="submit" class="button" disabled={Object.keys(typed).length === 0}>
          Save limits
        </button>
      </div>
    </form>
  );
}

// One row in the list of the user's uploads. A deleted file keeps its row, so that the list does not move and
// the row's Delete button keeps the focus.
function OwnUpload({ file, changed }: { readonly file: ShownFile; readonly changed: () => void }) {
  const { files } = useTeam();
  const [isConfirming, setConfirming] = useState(false);
  const { run, problem } = useAction();
  const isGone = files.isGone(file);
  return (
    <li>
      <FileCard file={file}>
        <button
          type="button"
          class="icon-button"
          aria-label={`Delete ${file.name}`}
          data-tip="Delete"
          aria-disabled={isGone}
          onClick={() => setConfirming(!isGone)}
        >
          <DeleteIcon />
        </button>
      </FileCard>
      <ErrorNotice text={problem} />
      {isConfirming && (
        <ConfirmDialog
          title="Delete for everyone?"
          action="Delete"
          text={`No one will be able to open “${file.name}” again.`}
          confirm={() => run(() => files.remove(file.id), changed)}
          close={() => setConfirming(false)}
        />
      )}
    </li>
  );
}

export function FileSettings() {
  const { files } = useTeam();
  const admin = useView().app.access.admin.value;
  const [changes, setChanges] = useState(0);
  const [isListed, setListed] = useState(false);
  const usage = useQuery(() => files.storageUsage(), [changes]);
  const changed = (): void => {
    setChanges((count) => count + 1);
  };
  return (
    <section class="section">
      <h3>Files</h3>
      {usage?.ok ? (
        <Usage
          label={`Up to ${sizeLabel(usage.value.fileBytes)} per file. You've used`}
          used={usage.value.accountUsedBytes}
          of={usage.value.accountBytes}
        />
      ) : (
        <p class="storage-usage">{usage?.message ?? 'Loading…'}</p>
      )}
      <details onToggle={({ currentTarget }) => setListed(currentTarget.open)}>
        <summary class="text-button">Your uploads</summary>
        {isListed && (
          <PagedList
            loadPage={(page) => files.listUploads(page)}
            deps={[]}
            emptyText="No uploads yet."
            row={(file) => <OwnUpload file={file} changed={changed} />}
          />
        )}
      </details>
      {admin && usage?.ok && <Limits admin={admin} usage={usage.value} changed={changed} />}
    </section>
  );
}
