// The icons that only conversations and threads use.
import { Stroke } from '../controls/icons';

const Icon = ({ path }: { readonly path: string }) => (
  <Stroke size={18}>
    <path d={path} />
  </Stroke>
);

export const ThreadIcon = () => (
  <Icon path="M5 3.5h10a2 2 0 0 1 2 2v6.5a2 2 0 0 1-2 2H9l-3.5 3v-3H5a2 2 0 0 1-2-2V5.5a2 2 0 0 1 2-2ZM6.5 7.2h7M6.5 10.3H11" />
);
export const LinkIcon = () => (
  <Icon path="m8 12 4-4M9 5.5l1.2-1.2a3.9 3.9 0 0 1 5.5 5.5L14.5 11M11 14.5l-1.2 1.2a3.9 3.9 0 0 1-5.5-5.5L5.5 9" />
);
export const UnreadIcon = () => (
  <Icon path="M11 5H4.5A1.5 1.5 0 0 0 3 6.5v8A1.5 1.5 0 0 0 4.5 16h11a1.5 1.5 0 0 0 1.5-1.5V10M3.5 6.5 10 11.5l2.7-2M14 5a2 2 0 1 0 4 0 2 2 0 1 0-4 0" />
);
export const CalendarIcon = () => (
  <Icon path="M5 4.5h10A1.5 1.5 0 0 1 16.5 6v9a1.5 1.5 0 0 1-1.5 1.5H5A1.5 1.5 0 0 1 3.5 15V6A1.5 1.5 0 0 1 5 4.5ZM3.5 8.5h13M7 3v3M13 3v3" />
);
export const PersonIcon = () => (
  <Icon path="M7 6.5a3 3 0 1 0 6 0 3 3 0 1 0-6 0M4 16.5c.6-2.8 2.9-4.3 6-4.3s5.4 1.5 6 4.3" />
);
