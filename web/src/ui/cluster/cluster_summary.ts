// Summarizes the cluster's status in words. Only voters count towards a majority.
import type { ClusterNode, ClusterView } from '../../model/contract/cluster';
import { durationLabel } from '../text/time_format';

export type Tone = 'good' | 'warning' | 'idle';

export interface ClusterSummary {
  readonly tone: Tone;
  readonly headline: string;
  readonly detail: string;
}

export interface Quorum {
  readonly voters: number;
  readonly healthy: number;
  readonly needed: number;
}

// Whether the node counts as running. The node that reported the status always does, even if it reports
// itself as unhealthy, for example because it cannot reach a majority.
export function isUp(node: ClusterNode): boolean {
  return node.healthy || node.isReporter;
}

export function stateName(node: ClusterNode): string {
  if (node.diskFull) return 'Disk full';
  if (node.healthy) return 'Healthy';
  return node.isReporter ? 'Unhealthy' : 'No contact';
}

export function quorumOf(nodes: readonly ClusterNode[]): Quorum {
  const voters = nodes.filter((node) => node.voter);
  return {
    voters: voters.length,
    healthy: voters.filter(isUp).length,
    needed: Math.floor(voters.length / 2) + 1,
  };
}

function describeTolerance(spare: number): string {
  if (spare <= 0) return 'One more failure will stop sending.';
  return spare === 1
    ? 'The cluster can tolerate one more failure.'
    : `The cluster can tolerate ${String(spare)} more failures.`;
}

// Describes the nodes that are up but are not voters.
function describeLearners(nodes: readonly ClusterNode[]): string {
  const ids = nodes.filter((node) => isUp(node) && !node.voter).map((node) => String(node.id));
  if (ids.length === 0) return '';
  // Two voters would tolerate no failure, so the second node stays a learner even after it has caught up.
  if (nodes.length === 2)
    return ` Node ${ids.join('')} keeps a copy, and becomes a voter when a third node joins.`;
  return ids.length === 1
    ? ` Node ${ids.join('')} is catching up and is not a voter yet.`
    : ` Nodes ${ids.join(', ')} are catching up and are not voters yet.`;
}

export function summarizeCluster(view: ClusterView | null): ClusterSummary {
  if (view === null) return { tone: 'idle', headline: 'Loading status…', detail: '' };
  const { voters, healthy, needed } = quorumOf(view.nodes);
  const count = `Reachable voters: ${String(healthy)} of ${String(voters)}. A majority needs ${String(needed)}.`;
  if (!view.reachable)
    return { tone: 'warning', headline: 'No node is responding', detail: 'Showing the last known status.' };
  if (view.writable) {
    const all = view.nodes.length; // Includes dead nodes that were demoted to learners.
    const healthyNodes = view.nodes.filter((node) => node.healthy).length;
    const headline =
      healthyNodes === all
        ? all === 1
          ? 'The only node is healthy'
          : `All ${String(all)} nodes are healthy`
        : `Degraded: ${String(healthyNodes)} of ${String(all)} nodes are healthy`;
    return {
      tone: healthyNodes === all ? 'good' : 'warning',
      headline,
      detail: `Node ${String(view.leaderId)} is the leader in term ${view.term.toLocaleString('en')}. ${describeTolerance(healthy - needed)}${describeLearners(view.nodes)}`,
    };
  }
  const age = view.ageMs === undefined ? '' : ` This node's data is ${durationLabel(view.ageMs)} old.`;
  if (healthy < needed)
    return { tone: 'warning', headline: 'Read-only: no majority', detail: `${count}${age}` };
  if (view.disksFull)
    return {
      tone: 'warning',
      headline: 'Read-only: the disks are full',
      detail: 'Sending will resume once there is free space.',
    };
  return { tone: 'warning', headline: 'Electing a leader…', detail: `${count} Writes are paused briefly.` };
}

export function roleName(node: ClusterNode): string {
  if (!isUp(node)) return 'Down';
  switch (node.role) {
    case 'leader':
      return 'Leader';
    case 'candidate':
      return 'Candidate';
    case 'follower':
      return node.voter ? 'Follower' : 'Learner';
    case 'unknown':
      return node.voter ? 'Voter' : 'Learner';
  }
}
