// The full-window picture viewer. Arrow keys, buttons and swipes move between pictures, and a click zooms in.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { showsInline } from '../../model/common/file_types';
import type { ShownFile } from '../../model/contract/files';
import { Dialog } from '../controls/dialog';
import { BackIcon, CloseIcon, ZoomIcon } from '../controls/icons';
import { usePicture } from '../state/picture_hooks';
import { useTeam } from '../state/team_context';
import { FileCard } from './file_card';

const kSwipe_px = 50;

// Shows the preview until the full picture has loaded, or if the browser cannot decode the full picture.
function FullPicture({ file, isZoomed }: { readonly file: ShownFile; readonly isZoomed: boolean }) {
  const preview = usePicture({ file, isPreview: true }, file.previewBytes > 0);
  const original = usePicture({ file, isPreview: false }, true);
  const [broken, setBroken] = useState<readonly string[]>([]);
  const url = [original, preview].find((each) => each && !broken.includes(each));
  if (!url) return <p>{original === undefined ? 'Loading…' : "This picture can't be shown."}</p>;
  const size =
    file.width > 0 && file.height > 0
      ? {
          width: isZoomed
            ? `${file.width}px`
            : `min(${file.width}px, 100cqw, 100cqh * ${file.width / file.height})`,
        }
      : undefined;
  return (
    <img
      src={url}
      alt={file.name}
      style={size}
      draggable={false}
      onError={() => setBroken([...broken, url])}
    />
  );
}

// Tracks the current picture and its zoom. The returned `stageProps` belong on the element that shows the
// picture. They handle clicks and swipes.
function useViewerControls(pictures: readonly ShownFile[], first: ShownFile, close: () => void) {
  const [current, setCurrent] = useState(pictures.find(({ id }) => id === first.id));
  const at = current ? pictures.indexOf(current) : -1;
  // The point to center while zoomed, as fractions of the width and height.
  const [zoom, setZoom] = useState<readonly [number, number]>();
  const stage = useRef<HTMLDivElement>(null);
  const pressedAt = useRef(0);
  const go = (step: number): void => {
    setCurrent((now) => (now && pictures[pictures.indexOf(now) + step]) ?? now);
  };
  useLayoutEffect(() => {
    setZoom(undefined);
  }, [current]);
  useLayoutEffect(() => {
    const box = stage.current;
    if (zoom && box) {
      box.scrollTo(
        zoom[0] * box.scrollWidth - box.clientWidth / 2,
        zoom[1] * box.scrollHeight - box.clientHeight / 2,
      );
      box.focus(); // Focus the zoomed picture's container, so that the arrow keys scroll it.
      return undefined;
    }
    const keys = ({ key, altKey }: KeyboardEvent): void => {
      if (!altKey) go({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0);
    };
    document.addEventListener('keydown', keys);
    return () => {
      document.removeEventListener('keydown', keys);
    };
  }, [zoom, pictures.length]);
  const onPointerDown = ({ clientX }: PointerEvent): void => {
    pressedAt.current = clientX;
  };
  const onPointerUp = (event: PointerEvent): void => {
    const { clientX, offsetX, offsetY, pointerType, target, currentTarget, button } = event;
    const moved = pressedAt.current - clientX;
    const isClick = pointerType === 'mouse' && button === 0;
    if (Math.abs(moved) > kSwipe_px) go(zoom ? 0 : Math.sign(moved));
    else if (isClick && target instanceof HTMLImageElement)
      setZoom(zoom ? undefined : [offsetX / target.width, offsetY / target.height]);
    else if (isClick && target === currentTarget && !zoom) close();
  };
  return { at, go, zoom, setZoom, stageProps: { ref: stage, onPointerDown, onPointerUp } };
}

export interface PictureViewerProps {
  readonly first: ShownFile;
  readonly candidates: readonly ShownFile[];
  readonly close: () => void;
}

export function PictureViewer({ first, candidates, close }: PictureViewerProps) {
  const { files } = useTeam();
  // The viewer shows the pictures that existed when it was opened, except those that have been deleted since.
  const [initial] = useState(() =>
    candidates.filter((file) => file.id !== 0n && showsInline(file) && !files.isGone(file)),
  );
  const remaining = new Set(candidates.filter(({ gone }) => !gone).map(({ id }) => id));
  const pictures = initial.filter(({ id }) => remaining.has(id));
  const { at, go, zoom, setZoom, stageProps } = useViewerControls(pictures, first, close);
  const file = pictures[at];
  useLayoutEffect(() => {
    if (!file) close();
  }, [file]);
  if (!file) return null;
  // Returns the button for the previous or next picture. At the first or last picture it uses aria-disabled,
  // because a button with `disabled` would lose the focus.
  const arrow = (label: string, step: number) =>
    pictures.length > 1 && (
      <button
        type="button"
        class="icon-button viewer-arrow"
        aria-label={label}
        aria-disabled={!pictures[at + step]}
        onClick={() => go(step)}
      >
        <BackIcon />
      </button>
    );
  const counter = `${at + 1} of ${pictures.length}`;
  return (
    <Dialog title="Pictures" class="viewer" bare close={close}>
      <FileCard file={file} note={counter}>
        <button
          type="button"
          class="icon-button"
          aria-label="Actual size"
          data-tip="Actual size"
          aria-pressed={zoom !== undefined}
          onClick={() => setZoom(zoom ? undefined : [0.5, 0])}
        >
          <ZoomIcon />
        </button>
        <button type="button" class="icon-button" aria-label="Close" data-first-focus onClick={close}>
          <CloseIcon />
        </button>
      </FileCard>
      <div class="visually-hidden" role="status">
        {file.name}, {counter}
      </div>
      <div
        class={zoom ? 'viewer-stage viewer-zoomed' : 'viewer-stage'}
        tabIndex={zoom ? 0 : -1}
        {...stageProps}
      >
        <FullPicture key={file.id} file={file} isZoomed={zoom !== undefined} />
      </div>
      {arrow('Previous picture', -1)}
      {arrow('Next picture', 1)}
    </Dialog>
  );
}
