// The cluster view. It shows one node's report of the cluster's health, its leader, each node's progress, and
// the duration of recent failovers.
import { useEffect, useMemo } from 'preact/hooks';
import type { ClusterNode, ClusterView, LeaderChange } from '../../model/contract/cluster';
import { BackIcon, CloseIcon } from '../controls/icons';
import { useView } from '../state/view_state';
import { plural } from '../text/labels';
import { clockSecondsLabel, dayLabel, dayNumber, durationLabel } from '../text/time_format';
import { isUp, roleName, stateName, summarizeCluster } from './cluster_summary';
import { ClusterChart } from './write_rate_chart';

const indexLabel = (index: bigint): string => index.toLocaleString('en');
// Only the leader knows the other nodes' progress, and only for nodes that have responded to it.
const isKnown = (node: ClusterNode): boolean => node.isReporter || node.matchIndex > 0n;
// A lag of more than this many log entries is highlighted.
const kHighLag = 100;

function NodeValues({ node, view }: { readonly node: ClusterNode; readonly view: ClusterView }) {
  return (
    <dl class="node-values">
      <div>
        <dt>Match</dt>
        <dd>{isKnown(node) ? indexLabel(node.matchIndex) : '–'}</dd>
      </div>
      <div>
        <dt>Lag</dt>
        <dd class={isKnown(node) && node.lag > kHighLag ? 'lag-high' : ''}>
          {isKnown(node) ? node.lag.toLocaleString('en') : '–'}
        </dd>
      </div>
      {node.isReporter && (
        <div>
          <dt>Applied</dt>
          <dd>{indexLabel(view.appliedIndex)}</dd>
        </div>
      )}
      <div>
        <dt>Last contact</dt>
        <dd>
          {node.isReporter
            ? 'this node'
            : node.lastContactMs === undefined
              ? '–'
              : `${durationLabel(node.lastContactMs)} ago`}
        </dd>
      </div>
    </dl>
  );
}

function NodeCard({ node, view }: { readonly node: ClusterNode; readonly view: ClusterView }) {
  const leads = node.role === 'leader' && node.healthy;
  const classes = ['node', leads ? 'node-leader' : '', isUp(node) ? '' : 'node-down']
    .filter((name) => name !== '')
    .join(' ');
  return (
    <li class={classes} data-node={node.id}>
      <span class="node-id" aria-hidden="true">
        {node.id}
      </span>
      <div class="node-title">
        <span>
          <span class="visually-hidden">Node {node.id}: </span>
          {roleName(node)}
        </span>
        {node.isReporter && <span class="node-tag">reporting</span>}
        {!node.voter && <span class="node-tag">learner</span>}
        <div class="node-addr">{node.httpAddr === '' ? node.peerAddr : node.httpAddr}</div>
      </div>
      <NodeValues node={node} view={view} />
      <span class="node-state">
        <span
          class={
            node.healthy && !node.diskFull ? 'status-dot status-dot-live' : 'status-dot status-dot-warning'
          }
        />
        {stateName(node)}
      </span>
    </li>
  );
}

// Draws the duration of a failover as a bar. The full width represents one second, because users notice a failover that
// takes longer.
function GapBar({ gapMs }: { readonly gapMs: number }) {
  return (
    <svg width="64" height="6" viewBox="0 0 64 6" aria-hidden="true" focusable="false">
      <rect class="gap-track" width="64" height="6" rx="3" />
      <rect class="gap-fill" width={Math.max(2, Math.min(64, (gapMs / 1_000) * 64))} height="6" rx="3" />
    </svg>
  );
}

function Change({ change, now }: { readonly change: LeaderChange; readonly now: Date }) {
  const today = dayNumber(change.at) === dayNumber(now);
  return (
    <li class="change">
      <time dateTime={change.at.toISOString()}>
        {today ? clockSecondsLabel(change.at) : dayLabel(change.at, now)}
      </time>
      <span>
        {change.leaderId === 0 ? 'No leader' : `Node ${String(change.leaderId)} took over`}, term{' '}
        {indexLabel(change.term)}
      </span>
      <span class="change-gap">
        {change.gapMs === undefined ? (
          <span class="visually-hidden">downtime unknown</span>
        ) : (
          <>
            <GapBar gapMs={change.gapMs} />
            <span class="gap-text">{durationLabel(change.gapMs)}</span>
          </>
        )}
      </span>
    </li>
  );
}

function Changes({ changes, now }: { readonly changes: readonly LeaderChange[]; readonly now: Date }) {
  return (
    <section class="panel" aria-labelledby="changes-title">
      <h3 id="changes-title">
        Leader changes <span>time without writes</span>
      </h3>
      {changes.length === 0 ? (
        <p class="footnote">None since this node started.</p>
      ) : (
        <ol class="changes">
          {changes.slice(0, 8).map((change) => (
            <Change key={String(change.term)} change={change} now={now} />
          ))}
        </ol>
      )}
    </section>
  );
}

function Summary({ view }: { readonly view: ClusterView | null }) {
  const summary = summarizeCluster(view);
  const statusDot = {
    good: 'status-dot status-dot-live',
    warning: 'status-dot status-dot-warning',
    idle: 'status-dot',
  }[summary.tone];
  return (
    <div class="summary" role="status">
      <div class="summary-headline">
        <span class={statusDot} />
        {summary.headline}
      </div>
      {summary.detail !== '' && <p>{summary.detail}</p>}
    </div>
  );
}

function KeyFigures({ view }: { readonly view: ClusterView }) {
  return (
    <dl class="facts">
      <div class="fact">
        <dt>Term</dt>
        <dd>{indexLabel(view.term)}</dd>
      </div>
      <div class="fact">
        <dt>Committed</dt>
        <dd>{indexLabel(view.commitIndex)}</dd>
      </div>
      <div class="fact">
        <dt>Applied</dt>
        <dd>{indexLabel(view.appliedIndex)}</dd>
      </div>
      <div class="fact">
        <dt>Writes/s</dt>
        <dd>{(view.writesPerSecond.at(-1) ?? 0).toLocaleString('en')}</dd>
      </div>
    </dl>
  );
}

function ClusterBody({ view }: { readonly view: ClusterView }) {
  // `now` stays current, because this component renders again with every status report, once a second.
  const now = new Date();
  return (
    <>
      <KeyFigures view={view} />
      <section class="panel" aria-labelledby="writes-title">
        <h3 id="writes-title">
          Acknowledged writes <span>per second</span>
        </h3>
        <ClusterChart view={view} now={now} />
      </section>
      <section class="panel" aria-labelledby="nodes-title">
        <h3 id="nodes-title">
          Nodes <span>{plural(view.nodes.length, 'member', 'members')}</span>
        </h3>
        <ul class="node-table">
          {view.nodes.map((node) => (
            <NodeCard key={node.id} node={node} view={view} />
          ))}
        </ul>
      </section>
      <Changes changes={view.leaderChanges} now={now} />
      <p class="footnote">
        Reported by node {view.reporterId} at{' '}
        <span class="mono">{view.reporterOrigin.replace(/^https?:\/\//u, '')}</span>, Parley {view.version},
        cluster <span class="mono">{view.clusterId}</span>
      </p>
    </>
  );
}

export function ClusterPane() {
  const ui = useView();
  const poller = useMemo(() => ui.app.cluster(), [ui]);
  useEffect(
    () => () => {
      poller.stop();
    },
    [poller],
  );
  const view = poller.view.value;
  return (
    <aside class="side-pane" aria-label="Cluster">
      <header class="bar">
        <button
          type="button"
          class="icon-button only-narrow"
          aria-label="Back"
          onClick={() => ui.toggleCluster(false)}
        >
          <BackIcon />
        </button>
        <div class="bar-title">
          <h2>Cluster</h2>
        </div>
        <button
          type="button"
          class="icon-button"
          aria-label="Close cluster status"
          data-tip="Close (Esc)"
          onClick={() => ui.toggleCluster(false)}
        >
          <CloseIcon />
        </button>
      </header>
      <div class="cluster" tabIndex={0} role="group" aria-label="Cluster status">
        <div class="cluster-body">
          <Summary view={view} />
          {view !== null && <ClusterBody view={view} />}
        </div>
      </div>
    </aside>
  );
}
