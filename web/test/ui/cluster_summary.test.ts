import { expect, test } from 'vitest';
import { quorumOf, roleName, summarizeCluster } from '../../src/ui/cluster/cluster_summary';
import { clusterView } from '../views/scripted_app';

test('the cluster summary counts only voters, and states how many more may fail', () => {
  expect(summarizeCluster(clusterView())).toMatchObject({
    tone: 'good',
    detail: 'Node 2 is the leader in term 7. The cluster can tolerate 2 more failures.',
  });
  expect(summarizeCluster(clusterView({}, [3, 4]))).toMatchObject({
    tone: 'warning',
    detail: 'Node 2 is the leader in term 7. One more failure will stop sending.',
  });
  expect(summarizeCluster(clusterView({ writable: false, leaderId: 0 }, [2, 3, 4]))).toMatchObject({
    headline: 'Read-only: no majority',
    detail: expect.stringContaining('Reachable voters: 2 of 5. A majority needs 3.') as string,
  });
  expect(summarizeCluster(clusterView({ writable: false, leaderId: 0 }, [2]))).toMatchObject({
    headline: 'Electing a leader…',
  });
  expect(summarizeCluster(clusterView({ writable: false, disksFull: true })).headline).toBe(
    'Read-only: the disks are full',
  );
  expect(summarizeCluster(clusterView({ reachable: false })).headline).toBe('No node is responding');
  const nodes = clusterView().nodes.map((node) => ({ ...node, voter: node.id < 5 }));
  expect(quorumOf(nodes)).toEqual({ voters: 4, healthy: 4, needed: 3 });
});

test('the cluster summary includes learners, both catching up and down', () => {
  const view = clusterView({}, [4, 5]);
  const [leader, fourth] = [view.nodes[1]!, view.nodes[3]!];
  const shrunk = { ...view, nodes: view.nodes.map((node) => ({ ...node, voter: node.id < 4 })) };
  expect(summarizeCluster(shrunk)).toEqual({
    tone: 'warning',
    headline: 'Degraded: 3 of 5 nodes are healthy',
    detail: 'Node 2 is the leader in term 7. The cluster can tolerate one more failure.',
  });
  const grown = {
    ...clusterView(),
    nodes: clusterView().nodes.map((node) => ({ ...node, voter: node.id < 5 })),
  };
  expect(summarizeCluster(grown)).toEqual({
    tone: 'good',
    headline: 'All 5 nodes are healthy',
    detail:
      'Node 2 is the leader in term 7. The cluster can tolerate one more failure. Node 5 is catching up and is not a voter yet.',
  });
  expect(
    [leader, fourth, { ...fourth, voter: false }, { ...fourth, voter: false, healthy: true }].map(roleName),
  ).toEqual(['Leader', 'Down', 'Down', 'Learner']);
});

test('a reporting node that is unhealthy does not count as healthy in a writable cluster', () => {
  const nodes = clusterView().nodes.map((node) => ({
    ...node,
    healthy: node.id !== 1,
    isReporter: node.id === 1,
  }));
  expect(summarizeCluster({ ...clusterView(), nodes }).headline).toBe('Degraded: 4 of 5 nodes are healthy');
});

test('the cluster summary explains why the second of two nodes is not a voter', () => {
  const nodes = clusterView()
    .nodes.slice(0, 2)
    .map((node) => ({ ...node, voter: node.id === 2 }));
  expect(summarizeCluster({ ...clusterView(), nodes }).detail).toContain(
    'Node 1 keeps a copy, and becomes a voter when a third node joins.',
  );
});
