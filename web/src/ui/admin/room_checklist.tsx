// A list of rooms with a checkbox each, and a search field if the list is long.
import { useState } from 'preact/hooks';
import type { Room } from '../../model/contract/team';
import { Field } from '../controls/text_field';
import { roomSummary } from '../text/labels';
import { roomPatternTest } from '../text/name_matching';

const kShortList = 10;
const kMaxShown = 100;

interface RoomChecklistProps {
  readonly rooms: readonly Room[];
  readonly isChecked: (room: Room) => boolean;
  readonly isFull?: boolean; // Set when no more rooms may be checked. The unchecked rooms are then disabled.
  readonly change: (room: Room, isChecked: boolean) => void;
}

export function RoomChecklist({ rooms, isChecked, isFull = false, change }: RoomChecklistProps) {
  const [typed, setTyped] = useState('');
  const matches = roomPatternTest(typed.trim());
  const found = rooms.filter(({ name }) => matches(name)).sort((a, b) => a.name.localeCompare(b.name));
  return (
    <>
      {rooms.length > kShortList && (
        <Field label="Find a room" name="room" autocomplete="off" value={typed} change={setTyped} />
      )}
      <ul class="entries room-checklist">
        {found.slice(0, kMaxShown).map((room) => (
          <li key={room.id}>
            <label class="entry">
              <input
                type="checkbox"
                checked={isChecked(room)}
                disabled={isFull && !isChecked(room)}
                onChange={(event) => change(room, event.currentTarget.checked)}
              />
              <div>
                #<bdi>{room.name}</bdi>
              </div>
              <span class="field-hint">{roomSummary(room)}</span>
            </label>
          </li>
        ))}
      </ul>
      {found.length > kMaxShown && <p>Search by name to see more rooms.</p>}
    </>
  );
}
