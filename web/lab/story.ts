// The guided story. In a chapter with a simulated run, each scene's `comment` describes what the simulator
// does in that step. web/e2e/lab.spec.ts plays the story and checks its main outcomes, but does not read
// these texts. So check them by hand after a change to the simulator.
import type { Step, Trace } from './trace';

export interface Scene {
  readonly comment: string;
  // Set only in a chapter that plays no simulated run. Such a scene has its own title, and shows a table in
  // place of a run. The table lists all quorums that consist of `size` servers.
  readonly quorum?: { readonly title: string; readonly size: number };
}

export interface Chapter {
  readonly title: string;
  readonly paragraphs: readonly string[];
  readonly trace?: Trace; // The simulated run that the chapter plays. It has one step for each scene.
  readonly scenes: readonly Scene[];
}

function played(scenes: readonly (readonly [Step, string])[]): Pick<Chapter, 'trace' | 'scenes'> {
  return {
    trace: { protocol: 'write-to-all', seed: 1, steps: scenes.map(([step]) => step) },
    scenes: scenes.map(([, comment]) => ({ comment })),
  };
}

export const kStory: readonly Chapter[] = [
  {
    title: 'Three copies',
    paragraphs: [
      'Alice and Bob chat through three servers, and each server keeps a copy. When the chat acknowledges a message, it promises that the message will never be lost.',
      'The obvious design is called write to all: a server stores the message, passes it to every server that it can reach, and acknowledges it.',
      'In Raft, the servers elect a leader. The leader acknowledges a message only after a majority, two of the three servers, has it. Why insist on that?',
    ],
    ...played([
      [
        { action: 'send', user: 'alice', text: 'Hi Bob' },
        'In the diagrams, time runs downwards. Both designs make three copies. Raft’s servers first hold the message in a log, and store it in the chat once they know that a majority holds it.',
      ],
      [
        { action: 'crash', server: 1 },
        'Two copies are left. Raft has lost its leader, so the remaining servers elect a new one.',
      ],
      [
        { action: 'read', user: 'bob' },
        'Both designs survive a clean crash. So far, waiting for a majority seems to gain nothing.',
      ],
    ]),
  },
  {
    title: 'The network splits',
    paragraphs: [
      'In a partition, all servers keep running, but some cannot reach the others.',
      'A server cannot tell a partition from a crash, because both look like silence. If it carries on alone, the servers on the other side may be carrying on too.',
    ],
    ...played([
      [
        { action: 'cut', side: ['alice', 1] },
        'To server 1, it looks as if servers 2 and 3 had crashed. To them, it looks as if server 1 had.',
      ],
      [
        { action: 'send', user: 'alice', text: 'Lunch?' },
        'Write to all makes its promise with a single copy. Raft cannot reach a majority, so it promises nothing.',
      ],
      [
        { action: 'send', user: 'bob', text: 'I’m away' },
        'Under write to all, both sides have now accepted messages. Under Raft only one side can, because only one side can hold a majority.',
      ],
      [
        { action: 'heal' },
        'Write to all is left with two versions of the conversation, and neither is complete. Raft has one version, and server 1 catches up.',
      ],
      [
        { action: 'crash', server: 1 },
        'Under write to all, this server has the only copy of Alice’s message.',
      ],
      [
        { action: 'restart', server: 1 },
        'Write to all copies another server’s version, and erases a message that it had acknowledged. Raft still has every message that it acknowledged.',
      ],
    ]),
  },
  {
    title: 'Majorities overlap',
    paragraphs: [
      'How many servers should the chat wait for? Suppose that Alice’s message is stored on some servers, and that Bob later gets answers from equally many. Crashes and partitions decide which servers those are.',
      'The message is safe only if the two groups always have a server in common.',
    ],
    scenes: [
      {
        quorum: { title: 'Wait for one server?', size: 1 },
        comment:
          'Write to all is satisfied with one server. Two groups of one can miss each other, as the two sides of the partition did.',
      },
      {
        quorum: { title: 'Wait for all three?', size: 3 },
        comment: 'Now the groups cannot miss each other, but every server must answer every time.',
      },
      {
        quorum: { title: 'Wait for a majority.', size: 2 },
        comment:
          'Any two majorities share a server, so Bob always finds the message. Elections work the same way: a new leader needs the votes of a majority. One server in that majority has the message, and it votes only for a server that has the message too.',
      },
    ],
  },
  {
    title: 'The price',
    paragraphs: [
      'A majority is the smallest group that always overlaps with another of its size. That is why Raft needs one, and it has a price: without a majority, Raft stops.',
      'The simple designs keep answering with one server, and risk their promises. Raft keeps its promises, and makes people wait. To survive two crashes, it needs five servers.',
    ],
    ...played([
      [{ action: 'crash', server: 3 }, 'Two servers are still a majority, so both designs carry on.'],
      [
        { action: 'crash', server: 2 },
        'Server 1 is alone. It cannot know whether the others are down or only cut off.',
      ],
      [
        { action: 'send', user: 'alice', text: 'Anyone?' },
        'This time the others really are down, and write to all is right to answer. Raft must stay silent, because to server 1 this looks exactly like the partition.',
      ],
      [{ action: 'restart', server: 2 }, 'A majority is running again, so Raft can continue.'],
      [
        { action: 'send', user: 'bob', text: 'Yes!' },
        'That is the trade: Raft gives up answering without a majority, and in return never loses an acknowledged message.',
      ],
    ]),
  },
];
