// Tests single sign-on in a cluster whose nodes share one address behind a load balancer.
import { press } from './support/actions';
import { answerProvider, expectLoggedIn, startCluster, test as base } from './support/login_test';

const test = base.extend({
  cluster: [
    async ({ provider }, use) => {
      const cluster = await startCluster(provider, { nodes: 3, balanced: true });
      await use(cluster).finally(() => cluster.close());
    },
    { scope: 'worker', timeout: 120_000 },
  ],
});

test("a new browser's login finishes although the leader that began it is killed", async ({
  open,
  cluster,
  provider,
}) => {
  const leader = await cluster.leader();
  const survivor = await cluster.follower([leader]);
  cluster.balancerTarget = leader;
  const chat = await open();
  await press(chat.page, 'Log in with Acme');
  await chat.page.waitForURL(`${provider.issuer}/interaction/*`);
  cluster.balancerTarget = survivor;
  await cluster.kill(leader);
  await cluster.waitUntilWritable();
  await answerProvider(chat.page);
  await expectLoggedIn(chat, provider.identity.preferred_username);
  await chat.expectLive();
});
