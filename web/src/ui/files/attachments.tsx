// A message's attachments: thumbnails for pictures, cards for other files, and the upload progress.
import { useRef, useState } from 'preact/hooks';
import { showsInline, sizeLabel, totalBytes } from '../../model/common/file_types';
import type { ShownFile } from '../../model/contract/files';
import type { ShownMessage } from '../../model/contract/messages';
import { useIsNear, usePicture } from '../state/picture_hooks';
import { useTeam } from '../state/team_context';
import { FileCard, FileName } from './file_card';
import { mayBeCropped, shownSize } from './picture_size';

interface Props {
  readonly active: boolean;
  readonly view: (file: ShownFile) => void;
}

export function Thumbnail({ file, active, view }: Props & { readonly file: ShownFile }) {
  const element = useRef<HTMLButtonElement>(null);
  const url = usePicture({ file, isPreview: file.previewBytes > 0 }, useIsNear(element));
  const [broken, setBroken] = useState<string>();
  return (
    <button
      ref={element}
      type="button"
      class={mayBeCropped(file) ? 'thumbnail' : 'thumbnail thumbnail-whole'}
      tabIndex={active ? 0 : -1}
      disabled={file.id === 0n}
      aria-label={`View ${file.name}`}
      onClick={() => view(file)}
    >
      {url && url !== broken ? (
        <img src={url} alt="" draggable={false} onError={() => setBroken(url)} />
      ) : (
        <FileName name={file.name} />
      )}
      {file.mediaType === 'image/gif' && <span class="tag">GIF</span>}
    </button>
  );
}

export function Attachments({ files: all, ...props }: Props & { readonly files: readonly ShownFile[] }) {
  const { files } = useTeam();
  const pictures = all.filter((file) => showsInline(file) && !files.isGone(file));
  const size = pictures.length === 1 && pictures[0] ? shownSize(pictures[0]) : undefined;
  return (
    <div class="attachments">
      {pictures.length > 0 && (
        <div
          class={size ? `pictures${size.isStrip ? ' pictures-wide' : ''}` : 'pictures pictures-many'}
          style={size && { '--picture-width': String(size.width), '--picture-height': String(size.height) }}
        >
          {pictures.map((file) => (
            <Thumbnail key={all.indexOf(file)} file={file} {...props} />
          ))}
        </div>
      )}
      {all.map((file) => !pictures.includes(file) && <FileCard file={file} active={props.active} />)}
    </div>
  );
}

export function UploadProgress({
  message,
  cancel,
}: {
  readonly message: ShownMessage;
  readonly cancel: () => void;
}) {
  const sent = useTeam().files.sentBytes(message.key);
  const total = totalBytes(message.files ?? []);
  return (
    <div class="send-progress" aria-live="off">
      <span>{sent > 0 && `${sizeLabel(sent)} of ${sizeLabel(total)}`}</span>
      <progress aria-label="Upload" max={total} value={sent} />
      <button type="button" class="text-button" aria-label="Cancel upload" onClick={cancel}>
        Cancel
      </button>
    </div>
  );
}
