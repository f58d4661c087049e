// What one protocol does in the current step: a few sentences, and the messages on each server.
import type { JSX } from 'preact';

import type { Run, ServerState } from './api';

function ServerCard({ server, before }: { server: ServerState; before: readonly string[] }): JSX.Element {
  const discarded = before.filter((text) => !server.messages.includes(text));
  return (
    <li class={server.isRunning ? 'server-card' : 'server-card down'} aria-label={`Server ${server.id}`}>
      <div class="server-name">
        Server {server.id}
        {server.isLeader && <span class="tag leader">leader</span>}
        {!server.isRunning && <span class="tag">down</span>}
      </div>
      <div class="server-messages">
        {server.messages.map((text) => (
          <bdi class={before.includes(text) ? 'message' : 'message added'}>{text}</bdi>
        ))}
        {discarded.map((text) => (
          <del class="message discarded">
            <span class="visually-hidden">discarded: </span>
            <bdi>{text}</bdi>
          </del>
        ))}
        {server.messages.length + discarded.length === 0 && <span class="empty">no messages</span>}
      </div>
    </li>
  );
}

function Verdict({ run, step }: { run: Run; step: number }): JSX.Element {
  const broken = run.steps.slice(0, step).flatMap(({ violations }) => violations).length;
  const soFar = step < run.steps.length ? ' so far' : '';
  if (broken > 0)
    return <span class="verdict broken">{`${broken} promise${broken > 1 ? 's' : ''} broken${soFar}`}</span>;
  if (run.steps[step - 1]?.isStopped === true)
    return <span class="verdict stopped">The traffic never stops</span>;
  return <span class="verdict">No promise broken{soFar}</span>;
}

export function RunSummary({ run, step }: { run: Run; step: number }): JSX.Element {
  const current = run.steps[step - 1];
  const before = run.steps[step - 2]?.servers ?? run.initialServers;
  return (
    <section class="run-summary" aria-label={run.protocol.title}>
      <header>
        <h3>{run.protocol.title}</h3>
        <Verdict run={run} step={step} />
      </header>
      <ul class="server-cards">
        {(current?.servers ?? before).map((server, index) => (
          <ServerCard key={server.id} server={server} before={before[index]?.messages ?? []} />
        ))}
      </ul>
      <div class="narration" aria-live="polite">
        <p>{current?.result ?? 'All servers are running, and the conversation is empty.'}</p>
        {current?.violations.map(({ headline, explanation }) => (
          <p class="violation-text">
            <strong>{headline}.</strong> <span>{explanation}</span>
          </p>
        ))}
      </div>
    </section>
  );
}
