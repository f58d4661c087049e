// The interfaces through which the views use Web Push, slash commands, bots and hooks.
import type { ReadonlySignal } from '@preact/signals';

import type { ListPage, Outcome, Person } from './common';

// One request that a node received for an incoming hook, or sent to a push service or to a hook's URL.
export interface Delivery {
  readonly at: Date | undefined;
  readonly succeeded: boolean;
  readonly httpStatus: number; // Zero if there was no response, and for an incoming hook.
  readonly duration_ms: number;
  // What went wrong. It may also be set after a success, if the hook's response could not be posted as the
  // bot's reply.
  readonly problem: string;
  readonly nodeId: number;
}

// Whether this browser receives pushes. 'off' means that the user has not asked for them, or that the
// browser does not permit notifications.
export type PushState =
  { readonly kind: 'off' | 'subscribing' | 'on' } | { readonly kind: 'failed'; readonly problem: string };

// One of the user's sessions that receives pushes.
export interface PushDevice {
  readonly id: bigint;
  readonly sessionId: string;
  readonly device: string; // Empty if unknown.
  readonly pushService: string; // The origin of the browser's push service.
  readonly hideText: boolean;
  readonly current: boolean;
}

// The model subscribes and unsubscribes by itself, according to `App.settings` and the session.
export interface Push {
  readonly state: ReadonlySignal<PushState>;
  retry(): void;
  devices(): Promise<Outcome<ListPage<PushDevice>>>;
  // Succeeds if the push service has accepted the push, which does not prove that the device has shown it.
  sendTest(deviceId: bigint): Promise<Outcome>;
}

export interface SlashCommand {
  readonly name: string; // Without the slash.
  readonly description: string;
  readonly bot: string;
}

export interface BotRoom {
  readonly id: bigint;
  readonly name: string; // Empty for a private room of which the admin is not a member.
}

export interface BotToken {
  readonly id: bigint;
  readonly label: string;
  readonly issuedAt: Date | undefined;
}

export interface BotSettings {
  readonly about: string;
  readonly startsConversations: boolean;
}

export interface Bot extends Person, BotSettings {
  readonly disabled: boolean;
  readonly rooms: readonly BotRoom[];
  readonly tokens: readonly BotToken[];
}

export type HookKind = 'incoming' | 'outgoing' | 'command';

export interface HookSettings {
  readonly kind: HookKind;
  readonly bot: string; // The name of the bot that is the author of the hook's messages.
  readonly room?: BotRoom | undefined; // Absent if the hook works in all conversations of its bot.
  readonly command: string;
  readonly description: string;
  readonly url: string;
  readonly mentionsOnly: boolean;
}

export interface Hook extends HookSettings {
  readonly id: bigint;
  readonly enabled: boolean;
}

// The secret of a bot token or of a hook. The cluster returns a secret only once.
export interface Secret {
  readonly id: bigint; // The id of the token or the hook.
  readonly value: string;
}

export interface RateLimit {
  readonly perMinute: number; // Zero means that there is no limit.
  readonly burst: number; // Zero means `perMinute`.
}

export interface RateLimits {
  readonly bots: RateLimit;
  readonly people: RateLimit;
}

// These calls fail unless the user is an admin.
export interface IntegrationAdmin {
  bots(): Promise<Outcome<ListPage<Bot>>>;
  createBot(name: string): Promise<Outcome<bigint>>; // Appends "-bot" to the name if necessary. Returns the id.
  updateBot(botId: bigint, settings: BotSettings): Promise<Outcome>;
  deleteBot(botId: bigint): Promise<Outcome>;
  setBotRoom(botId: bigint, roomId: bigint, isMember: boolean): Promise<Outcome>;
  createToken(botId: bigint, label: string): Promise<Outcome<Secret>>;
  rotateToken(botId: bigint, tokenId: bigint): Promise<Outcome<Secret>>;
  revokeToken(botId: bigint, tokenId: bigint): Promise<Outcome>;
  hooks(): Promise<Outcome<ListPage<Hook>>>;
  // Creates a hook. If necessary, first creates the hook's bot and adds that bot to the hook's room.
  createHook(hook: HookSettings): Promise<Outcome<Secret>>;
  updateHook(
    hookId: bigint,
    change: Partial<Pick<Hook, 'description' | 'url' | 'enabled'>>,
  ): Promise<Outcome>;
  rotateHookSecret(hookId: bigint): Promise<Outcome<Secret>>;
  deleteHook(hookId: bigint): Promise<Outcome>;
  deliveries(hookId: bigint): Promise<Outcome<ListPage<Delivery>>>; // Newest first.
  failedPushes(): Promise<Outcome<ListPage<Delivery>>>;
  settings(): Promise<Outcome<RateLimits & { readonly isPushEnabled: boolean }>>;
  setPushEnabled(enabled: boolean): Promise<Outcome>;
  setRateLimits(limits: RateLimits): Promise<Outcome>;
}

export interface Integrations {
  readonly push: Push;
  readonly admin: IntegrationAdmin;
  slashCommands(conversationId: bigint): Promise<Outcome<readonly SlashCommand[]>>;
}
