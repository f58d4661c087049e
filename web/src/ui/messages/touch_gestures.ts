// The touch gestures on a message: a long press opens its menu, and a sideways swipe starts a reply. The
// swipe works in both directions, so that it suits both left-to-right and right-to-left languages.
import { useLayoutEffect } from 'preact/hooks';
import type { ShownMessage, Timeline } from '../../model/contract/messages';
import { preloadMessageDialogs } from './list_dialogs';
import type { MessageActions } from './message_actions';
import { allowedActions, type ConversationRules } from './message_permissions';

const kLongPress_ms = 450;
const kSlop_px = 10; // A touch that moves less than this distance still counts as a press.
const kReply_px = 56;
const kMaxShift_px = 72;

interface GestureTarget {
  readonly timeline: Timeline;
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}

interface Touch {
  readonly element: HTMLElement;
  readonly message: ShownMessage;
  readonly x: number;
  readonly y: number;
  readonly timer: number | undefined;
  readonly maySwipe: boolean;
  isSwiping: boolean;
}

class TouchGestures {
  private touch_: Touch | undefined;
  private isConsumed_ = false; // Whether the current touch was a gesture, so that it must not also click.

  constructor(private readonly target_: GestureTarget) {}

  listen(list: HTMLElement, signal: AbortSignal): void {
    const options = { signal };
    list.addEventListener('pointerdown', (event) => this.#start(event), options);
    list.addEventListener('pointermove', (event) => this.#move(event), options);
    list.addEventListener('pointerup', (event) => this.#release(event), options);
    list.addEventListener('pointercancel', () => this.#end(), options);
    list.addEventListener('contextmenu', (event) => this.#contextMenu(event), options);
    list.addEventListener('touchend', (event) => this.#suppressClick(event), options);
    signal.addEventListener('abort', () => this.#end());
  }

  #start({ pointerType, isPrimary, target, clientX, clientY }: PointerEvent): void {
    this.#end();
    this.isConsumed_ = false;
    if (pointerType === 'mouse' || !isPrimary || !(target instanceof Element)) return;
    const element = target.closest<HTMLElement>('[data-key]');
    const message = this.target_.timeline.messages.peek().find(({ key }) => key === element?.dataset['key']);
    if (!element || message?.id === undefined) return;
    preloadMessageDialogs();
    // A long press on a link opens the browser's link menu, so it must not open the message's menu too.
    const timer = target.closest('a') ? undefined : window.setTimeout(() => this.#showMenu(), kLongPress_ms);
    // A swipe on wide code or a wide table scrolls it sideways, and starts no reply.
    const wide = target.closest('pre, .table-scroller');
    const maySwipe =
      allowedActions(message, this.target_.rules, new Date()).reply &&
      !(wide && wide.scrollWidth > wide.clientWidth);
    this.touch_ = { element, message, x: clientX, y: clientY, timer, maySwipe, isSwiping: false };
  }

  #move({ isPrimary, clientX, clientY }: PointerEvent): void {
    const touch = this.touch_;
    if (!touch || !isPrimary) return;
    const [dx, dy] = [clientX - touch.x, clientY - touch.y];
    if (!touch.isSwiping) {
      if (Math.hypot(dx, dy) < kSlop_px) return;
      if (Math.abs(dx) < Math.abs(dy) || !touch.maySwipe) {
        this.#end();
        return;
      }
      clearTimeout(touch.timer);
      touch.isSwiping = true;
    }
    const { style, dataset } = touch.element;
    style.translate = `${Math.max(-kMaxShift_px, Math.min(kMaxShift_px, dx))}px`;
    dataset['swipe'] = `${dx > 0 ? 'right' : 'left'}${Math.abs(dx) >= kReply_px ? ' ready' : ''}`;
  }

  #release({ clientX }: PointerEvent): void {
    const touch = this.touch_;
    this.#end();
    if (!touch?.isSwiping) return;
    this.isConsumed_ = true;
    if (Math.abs(clientX - touch.x) >= kReply_px) this.target_.actions.reply(touch.message);
  }

  // Android reports a long press as this event, possibly before the timer ends.
  #contextMenu(event: Event): void {
    if (this.touch_?.timer !== undefined) this.#showMenu();
    if (this.isConsumed_) event.preventDefault();
  }

  #suppressClick(event: Event): void {
    if (this.isConsumed_ && event.cancelable) event.preventDefault();
  }

  #showMenu(): void {
    const touch = this.touch_;
    if (!touch) return;
    this.#end();
    this.isConsumed_ = true;
    this.target_.actions.showDialog('menu', touch.message, new DOMRect(touch.x, touch.y));
  }

  #end(): void {
    const touch = this.touch_;
    this.touch_ = undefined;
    clearTimeout(touch?.timer);
    touch?.element.style.removeProperty('translate');
    touch?.element.removeAttribute('data-swipe');
  }
}

export function useTouchGestures(
  list: { readonly current: HTMLElement | null },
  target: GestureTarget,
): void {
  // A layout effect runs before the first paint, so no touch on the visible list is missed.
  useLayoutEffect(() => {
    const lifetime = new AbortController();
    if (list.current) new TouchGestures(target).listen(list.current, lifetime.signal);
    return () => {
      lifetime.abort();
    };
  }, [target.timeline, target.actions, target.rules]);
}
