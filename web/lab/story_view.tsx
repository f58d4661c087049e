// The guided story, which explains why Raft needs a majority.
import type { JSX } from 'preact';

import { Comparison } from './comparison';
import { QuorumTable } from './quorum_table';
import type { Route } from './route';
import { Stepper } from './stepper';
import { kStory } from './story';
import { useRuns } from './use_runs';

function ChapterList({ current }: { current: number }): JSX.Element {
  return (
    <ol class="chapters">
      {kStory.map(({ title, paragraphs }, index) => (
        <li class={index === current ? 'current' : ''}>
          <a href={`#story/${index + 1}`} aria-current={index === current ? 'step' : undefined}>
            <span class="chapter-number">{index + 1}</span> <span class="chapter-title">{title}</span>
          </a>
          {index === current && paragraphs.map((paragraph) => <p>{paragraph}</p>)}
        </li>
      ))}
    </ol>
  );
}

export function StoryView({
  route,
  onRoute,
}: {
  route: Route;
  onRoute: (route: Route) => void;
}): JSX.Element | null {
  const index = Math.max(
    kStory.findIndex((_, i) => String(i + 1) === route.item),
    0,
  );
  const chapter = kStory[index];
  const result = useRuns(chapter?.trace);
  if (chapter === undefined) return null;
  const loaded = result?.trace === chapter.trace ? result : undefined;
  const count = chapter.scenes.length;
  const step = Math.min(route.step, count);
  const scene = chapter.scenes[step - 1];
  const isLastChapter = index + 1 === kStory.length;
  const previousCount = kStory[index - 1]?.scenes.length;

  const goTo = (chapterIndex: number, nextStep: number) => (): void => {
    onRoute({ view: 'story', item: String(chapterIndex + 1), step: nextStep });
    if (chapterIndex !== index) scrollTo(0, 0);
  };
  const toPreviousChapter = previousCount === undefined ? undefined : goTo(index - 1, previousCount);
  const toNextChapter = isLastChapter ? () => location.assign('#examples') : goTo(index + 1, 1);
  const endLabel = isLastChapter ? 'More examples' : 'Next chapter';
  return (
    <>
      <div class="sidebar">
        <h1>Why does Raft need a majority?</h1>
        <p class="hint">Press Next, or use the arrow keys.</p>
        <ChapterList current={index} />
      </div>
      <div class="stage">
        <Stepper
          step={step}
          count={count}
          title={scene?.quorum?.title ?? loaded?.runs[0]?.steps[step - 1]?.action ?? '…'}
          comment={scene?.comment}
          nextLabel={step === count ? endLabel : undefined}
          onBack={step > 1 ? goTo(index, step - 1) : toPreviousChapter}
          onNext={step < count ? goTo(index, step + 1) : toNextChapter}
        />
        {scene?.quorum ? (
          <QuorumTable size={scene.quorum.size} />
        ) : (
          <Comparison result={loaded} step={step} />
        )}
      </div>
    </>
  );
}
