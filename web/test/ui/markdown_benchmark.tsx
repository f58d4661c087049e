// The page that tools/measure_markdown.mjs drives. It renders one message at a time with the app's styles.
import { signal } from '@preact/signals';
import { render } from 'preact';
import type { Team } from '../../src/model/contract/team';
import { MessageBody } from '../../src/ui/messages/message_body';
import { TeamContext } from '../../src/ui/state/team_context';
import { ViewContext, type View } from '../../src/ui/state/view_state';
import '../../src/ui/styles/index.css';
import { markdownParser } from '../../src/ui/text/markdown';
import { kPathologicalTexts } from './pathological_markdown';

const ann = { id: 1n, name: 'ann' };
const never = (): Promise<never> => new Promise(() => undefined);
const team = {
  people: { profile: () => ann, show: () => undefined },
  rooms: { isLoaded: signal(true), browse: never, find: never },
} as unknown as Team;
const view = { app: { conversations: signal([{ room: { id: 2n, name: 'a' } }]) } } as unknown as View;
const mentions = { ids: [ann.id], all: false, me: false };

// Returns after the frame that shows the message.
async function show(name: string): Promise<void> {
  render(
    <ViewContext.Provider value={view}>
      <TeamContext.Provider value={team}>
        <MessageBody key={name} text={kPathologicalTexts[name] ?? ''} time="" active mentions={mentions} />
      </TeamContext.Provider>
    </ViewContext.Provider>,
    document.body,
  );
  // Wait for four frames, because effects such as syntax highlighting start only after the first frame.
  // A message with many code blocks may not be fully highlighted by then. The remaining blocks need not be measured:
  // each is highlighted in a task of its own, so their times do not add up to one long pause.
  for (let frame = 0; frame < 4; frame += 1) await new Promise(requestAnimationFrame);
}

const names = async (): Promise<string[]> => {
  await markdownParser.load();
  return Object.keys(kPathologicalTexts);
};

Object.assign(globalThis, { benchmark: { names, show } });
