// The current time for labels such as "Today". It is updated at midnight and when the tab becomes visible,
// which is enough because those labels change only when the date changes.
import { signal } from '@preact/signals';
import { msToNextDay } from '../text/time_format';

export const nowSignal = signal(new Date());

// Returns the exact time, for example to decide whether a message can still be edited. It also reads
// `nowSignal`, so a component that calls it renders again when date labels such as "Today" change.
export const exactNow = (): Date => new Date(Math.max(Date.now(), nowSignal.value.getTime()));

export function startClock(): () => void {
  let timer = 0;
  const tick = (): void => {
    nowSignal.value = new Date();
    clearTimeout(timer);
    timer = window.setTimeout(tick, msToNextDay(nowSignal.value) + 50);
  };
  const onVisibilityChange = (): void => {
    if (document.visibilityState === 'visible') tick();
  };
  document.addEventListener('visibilitychange', onVisibilityChange);
  tick();
  return () => {
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', onVisibilityChange);
  };
}
