// A write is stored on one group of servers, and a later read is sent to a group that may be different. This
// table shows, for every pair of groups of `size` servers, whether the read finds the write.
import type { JSX } from 'preact';

import { kServers } from './trace';

type Group = readonly number[];

function groupsOfSize(size: number): Group[] {
  const subsets = kServers.reduce<Group[]>(
    (all, id) => [...all, ...all.map((group) => [...group, id])],
    [[]],
  );
  return subsets.filter((group) => group.length === size);
}

function groupName(group: Group): string {
  return new Intl.ListFormat('en-GB').format(group.map(String));
}

function Outcome({ written, asked }: { written: Group; asked: Group }): JSX.Element {
  const shared = written.filter((id) => asked.includes(id));
  return (
    <td class={shared.length > 0 ? 'found' : 'missed'}>
      <div class="dots" aria-hidden="true">
        {kServers.map((id) => (
          <span class={`dot${written.includes(id) ? ' written' : ''}${asked.includes(id) ? ' asked' : ''}`}>
            {id}
          </span>
        ))}
      </div>
      {shared.length > 0 ? `found on ${groupName(shared)}` : 'missed'}
    </td>
  );
}

export function QuorumTable({ size }: { size: number }): JSX.Element {
  const groups = groupsOfSize(size);
  const pairs = groups.flatMap((written) => groups.map((asked) => written.some((id) => asked.includes(id))));
  const missed = pairs.filter((overlaps) => !overlaps).length;
  const spare = kServers.length - size;
  return (
    <section class="quorums" aria-label="All choices of servers">
      <ul class="quorum-facts">
        <li class={missed > 0 ? 'missed' : 'found'}>
          <strong>{missed > 0 ? 'Not safe' : 'Safe'}</strong>
          {missed > 0
            ? `Bob misses the message in ${missed} of ${pairs.length} cases.`
            : 'Bob always finds the message.'}
        </li>
        <li class={spare > 0 ? 'found' : 'missed'}>
          <strong>{spare > 0 ? 'Survives a crash' : 'Survives no crash'}</strong>
          {spare > 0 ? `The chat works with ${spare} of 3 servers down.` : 'One crash stops the chat.'}
        </li>
      </ul>
      <table>
        <thead>
          <tr>
            <td />
            {groups.map((asked) => (
              <th scope="col">Bob asks {groupName(asked)}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {groups.map((written) => (
            <tr>
              <th scope="row">Stored on {groupName(written)}</th>
              {groups.map((asked) => (
                <Outcome written={written} asked={asked} />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <p class="quorum-key" aria-hidden="true">
        <span>
          <span class="dot written" /> stores Alice’s message
        </span>
        <span>
          <span class="dot asked" /> is asked by Bob
        </span>
      </p>
    </section>
  );
}
