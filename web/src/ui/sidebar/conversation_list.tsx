// The sidebar's list of conversations, in sections that the user can collapse.
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Onboarding } from '../account/onboarding';
import { IconButton } from '../controls/form_controls';
import { BackIcon, PlusIcon } from '../controls/icons';
import { LoadMore } from '../controls/load_more';
import { useTeam } from '../state/team_context';
import { useView, type DialogName } from '../state/view_state';
import { Row } from './conversation_row';
import { arrange, isUnread, keepPlaces, type PlacedRow, type SectionName } from './sections';
import { UnreadOutOfSight } from './unread_out_of_sight';
import { useRowMenu } from './use_row_menu';

// Once the pointer has not moved for this long, the user no longer counts as aiming at a row.
const kPointerRest_ms = 3_000;

// Reports whether the user is aiming at a row, by pointer or by keyboard. Rows do not move during that time.
function useAiming() {
  const isPointing = useSignal(false);
  const isTabbing = useSignal(false);
  const timer = useRef(0);
  useEffect(() => () => clearTimeout(timer.current), []);
  const point = (): void => {
    isPointing.value = true;
    clearTimeout(timer.current);
    timer.current = window.setTimeout(() => (isPointing.value = false), kPointerRest_ms);
  };
  const handlers = {
    onPointerMove: point,
    onPointerDown: point,
    onWheel: point,
    // On a touch screen this event arrives before the click. If it cleared `isPointing`, the rows could move and the
    // click could hit the wrong row. So after a touch, only the timer in point() clears the flag.
    onPointerLeave: ({ pointerType }: PointerEvent) => {
      if (pointerType !== 'touch') isPointing.value = false;
    },
    // Keep the rows in place while one has the keyboard focus, because a row that moves to another section
    // loses the focus. The same applies to a row's "more" button.
    onFocusIn: ({ target }: FocusEvent) => {
      isTabbing.value = target instanceof Element && target.matches('li > :focus-visible');
    },
    onFocusOut: ({ relatedTarget }: FocusEvent) => {
      isTabbing.value &&= relatedTarget instanceof Element && relatedTarget.matches('li > *');
    },
  };
  return { isAiming: isPointing.value || isTabbing.value, handlers };
}

interface SectionProps {
  readonly name: SectionName;
  readonly title: string;
  readonly placed: readonly PlacedRow[]; // The rows of all sections.
  readonly openKey: string | undefined;
  // The text to show if the section is empty. Without this text, an empty section is hidden.
  readonly emptyText?: string;
  readonly end?: ComponentChildren;
  readonly children?: ComponentChildren; // The buttons beside the title.
}

function Section({ name, title, placed, openKey, emptyText, end, children }: SectionProps) {
  const { collapsedSections } = useView().app.settings;
  const rows = placed.filter(({ section }) => section === name);
  if (rows.length === 0 && emptyText === undefined) return null;
  const isCollapsed = collapsedSections.value.includes(name);
  const toggle = (): void => {
    const others = collapsedSections.value.filter((each) => each !== name);
    collapsedSections.value = isCollapsed ? others : [...others, name];
  };
  return (
    <div class="list-section" data-section={name}>
      <div class="list-title">
        <h2>
          {name === 'unread' ? (
            <span>{title}</span>
          ) : (
            <button type="button" aria-expanded={!isCollapsed} onClick={toggle}>
              <BackIcon />
              {title}
            </button>
          )}
        </h2>
        {children}
      </div>
      {rows.length === 0 && !isCollapsed && emptyText !== '' && <p class="list-hint">{emptyText}</p>}
      <ul>
        {rows
          .filter(({ row, staysVisible }) => !isCollapsed || staysVisible || row.key === openKey)
          .map(({ row }) => (
            <Row key={row.key} row={row} isOpen={row.key === openKey} />
          ))}
      </ul>
      {!isCollapsed && end}
    </div>
  );
}

function Sections(shared: Pick<SectionProps, 'placed' | 'openKey'>) {
  const { app, dialog } = useView();
  const { isAvailable } = useTeam().activity;
  const rows = app.conversations.value;
  const show = (name: DialogName) => (): void => {
    dialog.value = name;
  };
  return (
    <>
      <Section name="unread" title="Unread" {...shared} />
      <Section name="favorites" title="Favorites" {...shared} />
      <Section
        name="rooms"
        title="Rooms"
        emptyText={rows.some(({ room }) => room && !room.group) ? '' : "You haven't joined any rooms yet."}
        {...shared}
      >
        <button type="button" class="text-button" onClick={show('rooms')}>
          Browse
        </button>
        <IconButton label="New room" click={show('new_room')}>
          <PlusIcon />
        </IconButton>
      </Section>
      <Section
        name="direct"
        title="Direct messages"
        emptyText={rows.some(({ room }) => !room || room.group) ? '' : 'No conversations yet.'}
        end={
          app.hasMoreConversations.value && (
            <LoadMore key={rows.length} load={() => app.loadMoreConversations()} />
          )
        }
        {...shared}
      >
        <IconButton label="Start a conversation" click={show(isAvailable.value ? 'new_group' : 'switcher')}>
          <PlusIcon />
        </IconButton>
      </Section>
    </>
  );
}

export function ConversationList() {
  const view = useView();
  const { app } = view;
  const list = useRef<HTMLDivElement>(null);
  const before = useRef<readonly PlacedRow[]>([]);
  const { isAiming, handlers } = useAiming();
  const rows = app.conversations.value;
  const rowMenu = useRowMenu(rows);
  const openKey = rows.find((row) => view.isOpen(row))?.key;
  const isLoaded = useTeam().rooms.isLoaded.value && app.conversationsLoaded.value;
  const placed =
    isAiming && isLoaded && before.current.length > 0
      ? keepPlaces(rows, before.current)
      : arrange(rows, openKey, before.current);
  before.current = isLoaded ? placed : [];
  useLayoutEffect(() => {
    view.sidebarOrder.value = placed.map(({ row }) => row.key);
  });
  if (rows.length === 0 && !app.conversationsLoaded.value) {
    return (
      <div class="conversations" role="status" aria-label="Loading conversations">
        {[1, 2, 3, 4].map((index) => (
          <div key={index} class="skeleton">
            <i />
            <i />
          </div>
        ))}
      </div>
    );
  }
  const unreadPlaces = placed.flatMap(({ row, section }, at) =>
    isUnread(row) ? [`${at} ${section} ${row.key}`] : [],
  );
  return (
    <div class="conversations-frame" {...handlers}>
      <div class="conversations" ref={list} {...rowMenu.handlers}>
        <Sections placed={placed} openKey={openKey} />
        {rows.length === 0 && (
          <div class="only-narrow onboarding">
            <Onboarding />
          </div>
        )}
      </div>
      <UnreadOutOfSight list={list} layout={[...unreadPlaces, app.settings.collapsedSections.value].join()} />
      {rowMenu.menu}
    </div>
  );
}
