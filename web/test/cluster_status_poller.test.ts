// Tests how the cluster view's status is polled while nodes fail.
import { expect, onTestFinished, test } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { ClusterStatusPoller } from '../src/model/connection/cluster_status_poller';
import { FakeBrowser, until } from './fake_browser';
import { FakeCluster } from './fake_cluster';

test('the cluster view switches to another node when its node dies', async () => {
  const cluster = new FakeCluster();
  cluster.addPerson('alice');
  const tab = FakeBrowser.of(cluster).openTab();
  onTestFinished(() => tab.close());
  await tab.signIn('alice');
  const { view, stop } = tab.app.cluster();
  await until(() => view.value !== null);
  expect(view.value).toMatchObject({ leaderId: 1, reporterOrigin: cluster.node(0).origin, reachable: true });
  expect(view.value!.nodes.map((node) => [node.id, node.role])).toEqual([
    [1, 'leader'],
    [2, 'follower'],
    [3, 'follower'],
  ]);
  cluster.change(() => {
    cluster.node(0).state = 'down';
  });
  await until(
    () => view.value!.reporterOrigin !== cluster.node(0).origin && view.value!.nodes[0]?.healthy === false,
  );
  await until(() => view.value!.writesPerSecond.length > 0);
  stop();
});

test('the cluster view reports an outage when all nodes are down, but not when a minority is', async () => {
  const cluster = new FakeCluster(5);
  const origins = cluster.nodes.map(({ origin }) => origin);
  // Use the poller without a tab. A tab's other calls could find the dead nodes first, and the poller would
  // then skip those nodes.
  const caller = new FailoverCaller(new Nodes(origins[0]!, origins), cluster.transport, new RequestIds());
  const poller = new ClusterStatusPoller(caller, () => undefined);
  const { view } = poller;
  await until(() => view.value !== null);
  const reachability = new Set<boolean>();
  view.subscribe((shown) => reachability.add(shown!.reachable));
  cluster.node(0).state = 'down';
  cluster.node(1).state = 'down';
  await until(() => view.value!.reporterOrigin === origins[2]);
  expect([...reachability]).toEqual([true]);
  for (const node of cluster.nodes) node.state = 'down';
  await until(() => !view.value!.reachable);
  poller.stop();
});
