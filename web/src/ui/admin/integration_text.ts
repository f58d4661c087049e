// The texts and the input checks of the admin's forms for bots, hooks and rate limits.
import { botNameOf } from '../../model/common/names';
import type { BotRoom, Delivery, Hook, HookSettings, RateLimit } from '../../model/contract/integrations';
import { dateTimeLabel, durationLabel } from '../text/time_format';

export const kMaxDescriptionChars = 250;
const kMaxRateLimit = 1_000_000;

export const roomLabel = ({ name }: BotRoom): string => (name === '' ? 'a private room' : `#${name}`);

// Returns the title of a hook's entry in the list, and the details below it. To tell a room's hooks apart,
// the title has the name of a slash command, or else the hook's description, or else the hook's id.
export function hookLabels({ id, kind, room, command, bot, description }: Hook): {
  title: string;
  details: string;
} {
  const place = room ? roomLabel(room) : 'all conversations of its bot';
  if (kind === 'command') {
    const details = [`Hook ${String(id)}`, bot, description].filter(Boolean).join(' · ');
    return { title: `/${command} in ${place}`, details };
  }
  const summary = `${kind === 'incoming' ? 'Incoming' : 'Outgoing'} hook ${String(id)} for ${place}`;
  return description === ''
    ? { title: summary, details: bot }
    : { title: description, details: `${summary} · ${bot}` };
}

export function deliveryTitle({ succeeded, problem }: Delivery): string {
  if (!succeeded) return problem === '' ? 'Failed' : `Failed: ${problem}`;
  return problem === '' ? 'Delivered' : `Delivered, but: ${problem}`;
}

export const deliveryDetails = ({
  at,
  httpStatus,
  duration_ms,
  nodeId,
}: Delivery): (string | undefined)[] => [
  at && dateTimeLabel(at),
  httpStatus === 0 ? undefined : `HTTP ${httpStatus}`,
  durationLabel(duration_ms),
  `node ${nodeId}`,
];

export function botNameProblem(typed: string): string | undefined {
  if (typed.trim() === '') return 'Enter a name.';
  const name = botNameOf(typed);
  if (!/^[a-z\d._-]+$/u.test(name))
    return 'Use only the letters a to z, digits, dots, hyphens and underscores.';
  return name.length > 32 ? 'Use at most 32 characters, including "-bot".' : undefined;
}

export const urlProblem = (typed: string): string | undefined =>
  /^https:\/\/[^\s/]\S*$/iu.test(typed.trim()) ? undefined : 'Enter a URL that starts with https://.';

const commandProblem = (typed: string): string | undefined =>
  /^\/?[a-z][a-z\d_-]{0,31}$/iu.test(typed.trim())
    ? undefined
    : 'Use up to 32 letters, digits, hyphens and underscores, and start with a letter.';

export type HookProblems = Partial<Record<'bot' | 'room' | 'command' | 'url', string | undefined>>;

// Returns an error text for each invalid field of a new hook. The cluster checks the hook too, but only after
// the hook's bot has been created and added to the room. Checking first keeps a typing mistake from leaving
// that bot behind.
export function hookProblems({ kind, bot, room, command, url }: HookSettings): HookProblems {
  return {
    bot: botNameProblem(bot),
    room: kind === 'incoming' && !room ? 'Choose the room that receives the messages.' : undefined,
    command: kind === 'command' ? commandProblem(command) : undefined,
    url: kind === 'incoming' ? undefined : urlProblem(url),
  };
}

// A rate limit as it is typed. An empty field stands for zero.
export type TypedLimit = Readonly<Record<keyof RateLimit, string>>;

export const typedLimitOf = ({ perMinute, burst }: RateLimit): TypedLimit => ({
  perMinute: perMinute === 0 ? '' : String(perMinute),
  burst: perMinute === 0 || burst === 0 ? '' : String(burst),
});

// Accepts separators between groups of three digits, as in "2,000", "2.000" and "2 000".
function parseCount(typed: string): number | undefined {
  if (!/^(?:\d*|\d{1,3}(?:[\s,.']\d{3})+)$/u.test(typed.trim())) return undefined;
  const count = Number(typed.replace(/\D/gu, ''));
  return count <= kMaxRateLimit ? count : undefined;
}

// Returns undefined if a field is not a whole number from 0 to 1,000,000.
export function parseLimit(typed: TypedLimit): RateLimit | undefined {
  const [perMinute, burst] = [parseCount(typed.perMinute), parseCount(typed.burst)];
  if (perMinute === undefined || burst === undefined) return undefined;
  return { perMinute, burst: perMinute === 0 ? 0 : burst };
}
