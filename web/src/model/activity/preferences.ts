// The user's notification levels, favorites, quiet hours and saved messages. They are cached in the browser,
// so that they apply as soon as the web app starts, and also while no node is reachable. For saved messages,
// the cache holds only the ids.
import { computed, signal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/api_pb';
import { clusterIdOf, positionAsOf, type ClusterReader } from '../common/cluster_reader';
import { toEmptyOutcome, toOutcome } from '../common/outcomes';
import { Refetcher } from '../common/refetcher';
import { stableList } from '../common/stable_list';
import type { TextChanges } from '../common/text_changes';
import type {
  ListedMessage,
  NotificationLevel,
  Preferences,
  QuietHours,
  SavedMessages,
} from '../contract/activity';
import type { Outcome } from '../contract/common';
import { CachedList } from '../storage/cached_list';
import type { Store } from '../storage/store';

const kLevels = {
  all: api.NotificationLevel.ALL,
  mentions: api.NotificationLevel.MENTIONS,
  nothing: api.NotificationLevel.NOTHING,
};
const kChanges = [api.PersonalChangeKind.SAVED, api.PersonalChangeKind.PREFERENCES];
const methods = api.ActivityService.method;

// Returns the minutes since midnight in `timeZone`, or in local time if the browser does not know that zone.
function minuteOfDay(time: Date, timeZone: string): number {
  try {
    const [hours, minutes] = time.toLocaleTimeString('en-GB', { timeZone, hourCycle: 'h23' }).split(':');
    return Number(hours) * 60 + Number(minutes);
  } catch {
    return time.getHours() * 60 + time.getMinutes();
  }
}

export function isQuietAt(time: Date, hours: QuietHours | undefined): boolean {
  if (!hours) return false;
  const minute = minuteOfDay(time, hours.timeZone);
  const [hasStarted, hasNotEnded] = [minute >= hours.startMinute, minute < hours.endMinute];
  return hours.startMinute < hours.endMinute ? hasStarted && hasNotEnded : hasStarted || hasNotEnded;
}

export interface PreferencesContext {
  readonly caller: FailoverCaller;
  readonly reader: ClusterReader;
  readonly store: Store;
  readonly account: bigint;
  readonly lifetime: AbortSignal;
  readonly isMuted: (conversationId: bigint) => boolean;
  readonly listed: (message: api.Message) => ListedMessage;
  readonly textChanges: TextChanges;
}

export class StoredPreferences implements Preferences {
  readonly quietHours = computed((): QuietHours | undefined => this.#loaded.value?.quietHours);
  readonly favorites = computed(() =>
    [...this.#byConversation.value.values()].flatMap((each) => (each.favorite ? each.conversationId : [])),
  );
  readonly saved: SavedMessages;
  readonly #loaded = signal<api.GetPreferencesResponse | undefined>(undefined);
  readonly #byConversation = computed(
    () => new Map(this.#loaded.value?.conversations.map((each) => [each.conversationId, each])),
  );
  readonly #refetcher: Refetcher<api.GetPreferencesResponse>;
  readonly #context: PreferencesContext;

  constructor(context: PreferencesContext) {
    this.#context = context;
    const { caller, reader, store, account, lifetime, listed, textChanges } = context;
    const cached = new CachedList(
      store,
      `${account.toString()}.preferences`,
      api.GetPreferencesResponseSchema,
      () => this.#loaded.peek() ?? {},
    );
    lifetime.addEventListener('abort', () => cached.close());
    void cached.loadCached().then((preferences) => {
      this.#loaded.value ??= preferences;
    });
    this.#refetcher = new Refetcher({
      lifetime,
      load: () =>
        reader
          .read(methods.getPreferences, (stale) => ({ stale }))
          .then((data) => ({ data, position: positionAsOf(data.asOf), clusterId: clusterIdOf(data.asOf) })),
      onLoaded: (preferences) => {
        this.#loaded.value = preferences;
        cached.changed();
      },
    });
    const savedIds = stableList(() => this.#loaded.value?.savedMessageIds ?? [], String);
    this.saved = {
      ids: computed(() => new Set(savedIds.value)),
      set: (messageId, isSaved) =>
        this.#afterReload(
          caller.write(methods.saveMessage, (requestId) => ({ messageId, remove: !isSaved, requestId })),
        ),
      list: (pageToken) =>
        toOutcome(
          reader.read(methods.listSavedMessages, (stale) => ({ pageToken, stale })),
          ({ messages, nextPageToken, asOf }) => ({
            items: messages.map((copy) => {
              textChanges.recordListed(copy);
              return textChanges.live(() => {
                const message = textChanges.message(copy, positionAsOf(asOf));
                return message && listed(message);
              });
            }),
            next: nextPageToken,
          }),
        ),
    };
  }

  // Reloads the preferences from a state that is at least as new as `position`. Called by
  // AccountModel.#reloadAll(), for example at the start and after missed events.
  restart(position: bigint): void {
    void this.#refetcher.restart(position);
  }

  apply({ event, position }: api.WatchResponse): void {
    // Reload also when the user leaves a room, because leaving discards the room's preferences, and hides the
    // messages that were saved there.
    const hasLeft =
      event.case === 'roomChanged' &&
      event.value.change === api.MemberChange.REMOVE &&
      event.value.accountIds.includes(this.#context.account);
    if (hasLeft || (event.case === 'personalChange' && kChanges.includes(event.value.kind)))
      void this.#refetcher.request(position);
  }

  // Returns the conversation's notification level: the user's choice, or else the default. `room` is absent
  // for a direct conversation. Reactive: reads a signal.
  levelOf(conversationId: bigint, room?: { readonly group?: boolean; readonly muted: boolean }) {
    const stored = this.#byConversation.value.get(conversationId)?.level;
    const chosen = (Object.keys(kLevels) as NotificationLevel[]).find((name) => kLevels[name] === stored);
    return chosen ?? (!room || (room.group && !room.muted) ? 'all' : 'mentions');
  }

  isFavorite(conversationId: bigint): boolean {
    return this.#byConversation.value.get(conversationId)?.favorite ?? false;
  }

  setQuietHours(quietHours: QuietHours | undefined): Promise<Outcome> {
    return this.#afterReload(
      this.#context.caller.write(methods.setQuietHours, (requestId) => ({
        ...(quietHours && { quietHours }),
        requestId,
      })),
    );
  }

  // Sets the level and also unmutes the room, because muting would keep hiding the room's unread count.
  async setLevel(conversationId: bigint, level: NotificationLevel): Promise<Outcome> {
    const { caller, isMuted } = this.#context;
    const { token } = caller;
    const outcome = await this.#set(conversationId, { level: kLevels[level] });
    if (!outcome.ok || !isMuted(conversationId)) return outcome;
    const unmute = (requestId: string) => ({ roomId: conversationId, muted: false, requestId });
    return toEmptyOutcome(caller.write(api.RoomService.method.muteRoom, unmute, { token }));
  }

  setFavorite(conversationId: bigint, favorite: boolean): Promise<Outcome> {
    return this.#set(conversationId, { favorite });
  }

  #set(conversationId: bigint, change: { level: api.NotificationLevel } | { favorite: boolean }) {
    return this.#afterReload(
      this.#context.caller.write(methods.setConversationPreference, (requestId) => ({
        conversationId,
        ...change,
        requestId,
      })),
    );
  }

  #afterReload(write: Promise<{ readonly position: bigint }>): Promise<Outcome> {
    return toEmptyOutcome(write.then(({ position }) => this.#refetcher.request(position)));
  }
}
