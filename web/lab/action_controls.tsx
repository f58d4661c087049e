// The buttons of the lab's "Free mode" view, in which the user builds a simulated run step by step. Each
// button appends one step to the run's trace.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isDownAfter, kServers, kUsers, nodeName, unusedText } from './trace';
import type { Action, Step, TraceNode } from './trace';

export type AddAction = (makeAction: (steps: readonly Step[]) => Action) => Promise<boolean>;

interface Props {
  readonly steps: readonly Step[];
  readonly add: AddAction;
}

const kNodes: readonly TraceNode[] = ['alice', ...kServers, 'bob'];

export function UserControls({ steps, add }: Props): JSX.Element {
  const [text, setText] = useState('');
  const send = async (user: (typeof kUsers)[number]): Promise<void> => {
    const wasAdded = await add((soFar) => ({ action: 'send', user, text: text.trim() || unusedText(soFar) }));
    if (wasAdded) setText((current) => (current === text ? '' : current));
  };
  return (
    <fieldset>
      <legend>Users</legend>
      <input
        aria-label="Message text"
        placeholder={unusedText(steps)}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key === 'Enter' && !event.isComposing) void send('alice');
        }}
      />
      <div class="button-row">
        {kUsers.map((user) => (
          <button class="button" onClick={() => void send(user)}>
            {nodeName(user)} sends
          </button>
        ))}
      </div>
      <div class="button-row">
        {kUsers.map((user) => (
          <button class="button" onClick={() => void add(() => ({ action: 'read', user }))}>
            {nodeName(user)} reads
          </button>
        ))}
      </div>
    </fieldset>
  );
}

export function ServerControls({ steps, add }: Props): JSX.Element {
  return (
    <fieldset>
      <legend>Servers</legend>
      <div class="button-row">
        {kServers.map((server) => {
          const action = isDownAfter(steps, server) ? 'restart' : 'crash';
          return (
            <button class={`button ${action}`} onClick={() => void add(() => ({ action, server }))}>
              {action === 'crash' ? 'Crash' : 'Restart'} {server}
            </button>
          );
        })}
      </div>
    </fieldset>
  );
}

export function NetworkControls({ add }: Pick<Props, 'add'>): JSX.Element {
  const [side, setSide] = useState<readonly TraceNode[]>(['alice', 1]);
  const toggle = (toggled: TraceNode): void =>
    setSide(kNodes.filter((node) => side.includes(node) !== (node === toggled)));
  return (
    <fieldset>
      <legend>Network</legend>
      <div class="node-choices" role="group" aria-label="The nodes to cut off">
        {kNodes.map((node) => (
          <label>
            <input
              type="checkbox"
              aria-label={nodeName(node)}
              checked={side.includes(node)}
              onChange={() => toggle(node)}
            />
            {typeof node === 'number' ? node : nodeName(node)}
          </label>
        ))}
      </div>
      <div class="button-row">
        <button
          class="button"
          disabled={side.length === 0 || side.length === kNodes.length}
          onClick={() => void add(() => ({ action: 'cut', side }))}
        >
          Cut these off
        </button>
        <button class="button" onClick={() => void add(() => ({ action: 'heal' }))}>
          Heal
        </button>
      </div>
    </fieldset>
  );
}
