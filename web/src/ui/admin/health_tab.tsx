// The admin's "Health" tab: what needs attention and what to do about it, then the nodes, the backups and the
// certificate.
import { useEffect, useState } from 'preact/hooks';
import type { Admin } from '../../model/contract/accounts';
import type { ClusterHealth, Finding, NodeHealth } from '../../model/contract/health';
import { copyText } from '../controls/clipboard';
import { ErrorNotice } from '../controls/form_controls';
import { clockSecondsLabel } from '../text/time_format';
import './health_tab.css';
import {
  asSentence,
  describeBackups,
  describeCertificate,
  diskLabel,
  expiryLabel,
  headline,
  subjectLabel,
} from './health_text';

const kRefresh_ms = 5_000;

interface HealthState {
  readonly health?: ClusterHealth;
  readonly checkedAt?: Date;
  readonly problem?: string;
}

// Loads the cluster's health, and reloads it kRefresh_ms after each response. After a failure, the last
// result stays on screen beside the error.
function useHealth(admin: Admin): HealthState {
  const [state, setState] = useState<HealthState>({});
  useEffect(() => {
    let isOpen = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const load = async (): Promise<void> => {
      const outcome = await admin.health();
      if (!isOpen) return;
      setState((before) =>
        outcome.ok
          ? { health: outcome.value, checkedAt: new Date() }
          : { ...before, problem: outcome.message },
      );
      timer = setTimeout(() => void load(), kRefresh_ms);
    };
    void load();
    return () => {
      isOpen = false;
      clearTimeout(timer);
    };
  }, [admin]);
  return state;
}

function Command({ command }: { readonly command: string }) {
  const [status, setStatus] = useState('');
  const copy = async (): Promise<void> =>
    setStatus((await copyText(command)) ? 'Copied.' : 'Select the command to copy it.');
  return (
    <div class="health-command">
      <code class="mono">{command}</code>
      <button
        type="button"
        class="button button-small"
        aria-label={`Copy ${command}`}
        onClick={() => void copy()}
      >
        Copy
      </button>
      <span class="field-hint" role="status">
        {status}
      </span>
    </div>
  );
}

function OpenFinding({ finding }: { readonly finding: Finding }) {
  const { severity, subject, description, remedy, command } = finding;
  return (
    <li class={`health-finding health-${severity}`}>
      <strong>
        {severity === 'error' ? 'Problem' : 'Warning'}: {subjectLabel(subject)}
      </strong>
      <p>{asSentence(description)}</p>
      <p>
        <b>What to do:</b> {asSentence(remedy)}
      </p>
      {command !== '' && <Command key={command} command={command} />}
    </li>
  );
}

function Findings({ findings }: { readonly findings: readonly Finding[] }) {
  const having = (wanted: Finding['severity']) => findings.filter(({ severity }) => severity === wanted);
  const open = [...having('error'), ...having('warning')];
  const passed = having('ok');
  return (
    <section class="section">
      <h3 aria-live="polite">{headline(findings)}</h3>
      {open.some(({ command }) => command !== '') && (
        <p>Run each command as root, on the machine of the node concerned.</p>
      )}
      {open.length > 0 && (
        <ul class="health-list" aria-label="Findings">
          {open.map((finding, index) => (
            <OpenFinding key={index} finding={finding} />
          ))}
        </ul>
      )}
      {passed.length > 0 && (
        <details>
          <summary>Passed checks ({passed.length})</summary>
          {passed.map(({ subject, description }, index) => (
            <p key={index}>
              <b>{subjectLabel(subject)}:</b> {description}
            </p>
          ))}
        </details>
      )}
    </section>
  );
}

// Shows one node in the table. The node's version gets a second row, because it is too long for a column on a
// phone.
function NodeRows({ node }: { readonly node: NodeHealth }) {
  const { id, totalBytes, freeBytes } = node;
  if (!node.hasResponded) {
    return (
      <tbody>
        <tr>
          <th scope="row">{id}</th>
          <td colSpan={2}>Not responding</td>
        </tr>
      </tbody>
    );
  }
  return (
    <tbody>
      <tr>
        <th scope="rowgroup" rowSpan={2}>
          {id}
        </th>
        <td>
          {diskLabel(node)}
          {totalBytes > 0 && (
            <progress
              aria-label={`Disk use of node ${String(id)}`}
              max={totalBytes}
              value={totalBytes - freeBytes}
            />
          )}
        </td>
        <td>{expiryLabel(node.certificateLeft_s)}</td>
      </tr>
      <tr>
        <td colSpan={2} class="health-version">
          Version {node.version}
        </td>
      </tr>
    </tbody>
  );
}

function Details({ health }: { readonly health: ClusterHealth }) {
  const { nodes, backups, certificate, isRehearsal } = health;
  return (
    <>
      <section class="section">
        <h3 id="health-nodes">Nodes</h3>
        <table class="health-nodes" aria-labelledby="health-nodes">
          <thead>
            <tr>
              {['Node', 'Disk', 'Certificate'].map((title) => (
                <th key={title} scope="col">
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          {nodes.map((node) => (
            <NodeRows key={node.id} node={node} />
          ))}
        </table>
      </section>
      <section class="section">
        <h3>Backups</h3>
        <p>
          {backups
            ? describeBackups(backups, isRehearsal)
            : 'No backups are scheduled. To turn them on, set backup-to to a folder or an s3:// bucket in /etc/parley/parleyd.toml on each machine, and restart one node at a time.'}
        </p>
        <h3>Public certificate</h3>
        <p>
          {certificate
            ? describeCertificate(certificate)
            : 'Parley does not obtain one automatically. To turn that on, run this on one machine after the other:'}
        </p>
        {!certificate && <Command command="parley setup --acme letsencrypt" />}
      </section>
    </>
  );
}

export function Health({ admin }: { readonly admin: Admin }) {
  const { health, checkedAt, problem } = useHealth(admin);
  return (
    <>
      <ErrorNotice text={problem} />
      {health && checkedAt ? (
        <div class="health" tabIndex={0} role="group" aria-label="Cluster health">
          <Findings findings={health.findings} />
          <Details health={health} />
          <p class="field-hint">Last checked at {clockSecondsLabel(checkedAt)}.</p>
        </div>
      ) : (
        problem === undefined && <p role="status">Checking the nodes…</p>
      )}
    </>
  );
}
