// The shared icons. They are hidden from assistive technology, so the surrounding element must provide the
// label.
import type { ComponentChildren } from 'preact';
import type { DeliveryStatus } from '../../model/contract/messages';

interface StrokeProps {
  readonly size?: number;
  readonly class?: string;
  readonly children: ComponentChildren;
}

export function Stroke({ size = 20, class: name, children }: StrokeProps) {
  return (
    <svg
      class={name}
      width={size}
      height={size}
      viewBox="0 0 20 20"
      fill="none"
      stroke="currentColor"
      stroke-width="1.6"
      stroke-linecap="round"
      stroke-linejoin="round"
      aria-hidden="true"
      focusable="false"
    >
      {children}
    </svg>
  );
}

// Parley's logo: a check mark whose three points are nodes.
export function Logo({ size = 24 }: { readonly size?: number }) {
  return (
    <svg class="logo" width={size} height={size} viewBox="0 0 24 24" aria-hidden="true" focusable="false">
      <path
        d="M4.5 12.5 10 18 19.5 6"
        fill="none"
        stroke="currentColor"
        stroke-width="2.4"
        stroke-linecap="round"
        stroke-linejoin="round"
      />
      <circle cx="4.5" cy="12.5" r="3.2" fill="currentColor" />
      <circle cx="10" cy="18" r="3.2" fill="currentColor" />
      <circle cx="19.5" cy="6" r="3.2" fill="currentColor" />
    </svg>
  );
}

export const SearchIcon = () => (
  <Stroke size={18}>
    <circle cx="8.8" cy="8.8" r="5.3" />
    <path d="m13 13 4 4" />
  </Stroke>
);
export const SettingsIcon = () => (
  <Stroke>
    <path d="M3 6h8M15 6h2M3 14h2M9 14h8" />
    <circle cx="13" cy="6" r="2" />
    <circle cx="7" cy="14" r="2" />
  </Stroke>
);
export const HelpIcon = () => (
  <Stroke>
    <circle cx="10" cy="10" r="7.2" />
    <path d="M7.9 7.9a2.1 2.1 0 1 1 3.2 1.8c-.8.5-1.1.9-1.1 1.7M10 13.8v.1" />
  </Stroke>
);
export const CloseIcon = () => (
  <Stroke>
    <path d="m5 5 10 10M15 5 5 15" />
  </Stroke>
);
export const BackIcon = () => (
  <Stroke>
    <path d="M12.5 4.5 7 10l5.5 5.5" />
  </Stroke>
);
export const DownIcon = () => (
  <Stroke size={18}>
    <path d="M10 4v12M5 11l5 5 5-5" />
  </Stroke>
);
export const ReadIcon = () => (
  <Stroke size={18}>
    <path d="m4 10.5 4 4 8-9" />
  </Stroke>
);
export const UpIcon = () => (
  <Stroke size={18}>
    <path d="M10 16V4M5 9l5-5 5 5" />
  </Stroke>
);
export const SendIcon = () => (
  <Stroke>
    <path d="M10 16V4M5 9l5-5 5 5" />
  </Stroke>
);
export const CopyIcon = () => (
  <Stroke size={18}>
    <rect x="7" y="7" width="9.5" height="9.5" rx="1.5" />
    <path d="M13 7V5a1.5 1.5 0 0 0-1.5-1.5H5A1.5 1.5 0 0 0 3.5 5v6.5A1.5 1.5 0 0 0 5 13h2" />
  </Stroke>
);
export const DeleteIcon = () => (
  <Stroke size={18}>
    <path d="M3.5 5.5h13M8 5.5v-2h4v2M5 5.5l.8 11h8.4l.8-11M8.5 8.5v5M11.5 8.5v5" />
  </Stroke>
);
export const ClusterIcon = () => (
  <Stroke>
    <circle cx="10" cy="4.8" r="2.3" />
    <circle cx="4.5" cy="14.5" r="2.3" />
    <circle cx="15.5" cy="14.5" r="2.3" />
    <path d="M8.9 6.8 5.7 12.5M11.1 6.8l3.2 5.7M6.8 14.5h6.4" />
  </Stroke>
);
export const WaitIcon = () => (
  <Stroke size={18}>
    <path d="M10 3a7 7 0 1 1-7 7" />
  </Stroke>
);
export const WarningIcon = ({ size = 18 }: { readonly size?: number }) => (
  <Stroke size={size}>
    <path d="M10 3.2 17.5 16.5h-15L10 3.2ZM10 8.5v3.7M10 14.3v.1" />
  </Stroke>
);
export const EyeIcon = () => (
  <Stroke size={18}>
    <path d="M2.5 10s2.8-5 7.5-5 7.5 5 7.5 5-2.8 5-7.5 5-7.5-5-7.5-5Z" />
    <circle cx="10" cy="10" r="2.2" />
  </Stroke>
);
export const PlusIcon = () => (
  <Stroke size={18}>
    <path d="M10 4v12M4 10h12" />
  </Stroke>
);
export const LockIcon = () => (
  <Stroke size={18}>
    <rect x="4.5" y="9" width="11" height="8" rx="1.5" />
    <path d="M7 9V6.5a3 3 0 0 1 6 0V9" />
  </Stroke>
);
export const PeopleIcon = () => (
  <Stroke>
    <circle cx="7.5" cy="7" r="2.8" />
    <path d="M2.5 16.5a5 4.5 0 0 1 10 0M13 4.4a2.8 2.8 0 0 1 0 5.2M15 12.5c1.6.8 2.5 2.2 2.5 4" />
  </Stroke>
);
export const PinIcon = () => (
  <Stroke size={18}>
    <path d="M6.5 3h7M8 3v5l-3 4.5h10L12 8V3M10 12.5v5" />
  </Stroke>
);
export const ReplyIcon = () => (
  <Stroke size={18}>
    <path d="M8 4.5 3.5 9 8 13.5M3.5 9H11a5.5 5.5 0 0 1 5.5 5.5v1" />
  </Stroke>
);
export const EditIcon = () => (
  <Stroke size={18}>
    <path d="m3.5 16.5 1-4 9-9 3 3-9 9ZM11.5 5.5l3 3" />
  </Stroke>
);
export const ReactIcon = () => (
  <Stroke size={18}>
    <circle cx="10" cy="10" r="7.2" />
    <path d="M7 12a3.6 3.6 0 0 0 6 0M7.5 8v.2M12.5 8v.2" />
  </Stroke>
);
export const AttachIcon = () => (
  <Stroke>
    <path d="m16.5 9.5-6.3 6.3a4 4 0 0 1-5.7-5.7L11 3.6a2.7 2.7 0 0 1 3.8 3.8l-6.4 6.4a1.3 1.3 0 0 1-1.9-1.9L12.4 6" />
  </Stroke>
);
export const CameraIcon = () => (
  <Stroke>
    <path d="M2.5 6h3.5l1.5-2h5L14 6h3.5v10h-15Z" />
    <circle cx="10" cy="10.7" r="2.8" />
  </Stroke>
);
export const FileIcon = () => (
  <Stroke>
    <path d="M11 3H5v14h10V7l-4-4v4h4" />
  </Stroke>
);
export const ZoomIcon = () => (
  <Stroke size={18}>
    <circle cx="9" cy="9" r="5.5" />
    <path d="m13 13 4 4M6.5 9h5M9 6.5v5" />
  </Stroke>
);
export const DownloadIcon = () => (
  <Stroke size={18}>
    <path d="M10 3v10M6 9l4 4 4-4M4 16.5h12" />
  </Stroke>
);
export const BellIcon = ({ isOff = false }: { readonly isOff?: boolean }) => (
  <Stroke size={18}>
    <path d="M3.5 14.5h13L15 12V8a5 5 0 0 0-10 0v4ZM8.5 17.2h3" />
    {isOff && <path d="m3 2.5 14 15" />}
  </Stroke>
);
export const StarIcon = ({ isFilled = false }: { readonly isFilled?: boolean }) => (
  <Stroke size={18}>
    <path
      fill={isFilled ? 'currentColor' : 'none'}
      d="m10 2.8 2.2 4.7 5.1.7-3.7 3.5.9 5.1-4.5-2.5-4.5 2.5.9-5.1-3.7-3.5 5.1-.7Z"
    />
  </Stroke>
);
export const BookmarkIcon = () => (
  <Stroke size={18}>
    <path d="M5 3h10v14l-5-3.5L5 17Z" />
  </Stroke>
);
export const InboxIcon = () => (
  <Stroke size={18}>
    <path d="M2.5 11 5 4h10l2.5 7v5h-15ZM2.5 11H7l1 2h4l1-2h4.5" />
  </Stroke>
);
export const MoreIcon = () => (
  <Stroke size={18}>
    <path stroke-width="2.6" d="M4.5 10h.1M10 10h.1M15.5 10h.1" />
  </Stroke>
);

// The states `queued`, `sending` and `retrying` share one icon, because rapid changes between them would be
// distracting.
const clock = (): ComponentChildren => (
  <>
    <circle cx="8" cy="8" r="5.3" />
    <path d="M8 5.2V8l1.8 1.4" />
  </>
);

const statusShapes: Readonly<Record<DeliveryStatus, () => ComponentChildren>> = {
  queued: clock,
  sending: clock,
  retrying: clock,
  committed: () => <path d="m3.5 8.5 3 3 6-7" />,
  read: () => <path d="m1.3 8.5 3 3 6-7M7.3 11.2l.5.3 6-7" />,
  failed: () => (
    <>
      <circle cx="8" cy="8" r="5.5" />
      <path d="M8 5.2v3.3M8 10.7v.1" />
    </>
  ),
};

export function StatusIcon({ status }: { readonly status: DeliveryStatus }) {
  return (
    <svg
      width="16"
      height="16"
      viewBox="0 0 16 16"
      fill="none"
      stroke="currentColor"
      stroke-width="1.5"
      stroke-linecap="round"
      stroke-linejoin="round"
      aria-hidden="true"
      focusable="false"
    >
      {statusShapes[status]()}
    </svg>
  );
}
