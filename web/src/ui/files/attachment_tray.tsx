// The composer's attach buttons, and the tray that shows the attached files.
import { sizeLabel } from '../../model/common/file_types';
import type { GpsStatus, Tray } from '../../model/contract/files';
import { IconButton, Switch } from '../controls/form_controls';
import { AttachIcon, CameraIcon, CloseIcon, FileIcon } from '../controls/icons';
import { plural } from '../text/labels';
import { FileName } from './file_card';
import { FileChooser, DropZone } from './file_chooser';

interface Props {
  readonly tray: Tray;
  readonly done: () => void;
}

export function AttachButtons({
  tray,
  done,
  peer,
  hasCamera,
}: Props & { readonly peer: string; readonly hasCamera: boolean }) {
  const attach = (files: File[]): void => {
    tray.add(files);
    done();
  };
  return (
    <>
      {hasCamera && (
        <FileChooser
          accept="image/*"
          capture="environment"
          onFiles={attach}
          button={(open) => (
            <IconButton label="Take a photo" click={open}>
              <CameraIcon />
            </IconButton>
          )}
        />
      )}
      <FileChooser
        multiple
        onFiles={attach}
        button={(open) => (
          <IconButton label="Attach files" click={open}>
            <AttachIcon />
          </IconButton>
        )}
      />
      <DropZone peer={peer} onFiles={attach} />
    </>
  );
}

function TrayProblems({ tray, done }: Props) {
  const problems = tray.problems.value;
  if (problems.length === 0) return null;
  return (
    <div class="notice notice-red">
      <div role="alert">
        {problems.map((problem) => (
          <p>{problem}</p>
        ))}
      </div>
      <IconButton
        label="Dismiss"
        click={() => {
          tray.problems.value = [];
          done();
        }}
      >
        <CloseIcon />
      </IconButton>
    </div>
  );
}

export function StagedFiles({ tray, done }: Props) {
  const items = tray.items.value;
  const keeps = tray.keepsLocation.value;
  const named = (kind: GpsStatus): string => {
    const [first, ...others] = items.filter(({ location }) => location === kind);
    return first
      ? `\u2068${first.file.name}\u2069${others.length > 0 ? ` and ${others.length} more` : ''}`
      : '';
  };
  return (
    <div class="tray">
      <TrayProblems tray={tray} done={done} />
      {items.length > 0 && (
        <ul aria-label="Attached files">
          {items.map(({ file, previewUrl, isSubmitting }) => (
            <li key={file} class="file-open">
              <span class="file-icon">
                {previewUrl ? <img src={previewUrl} alt="" draggable={false} /> : <FileIcon />}
              </span>
              <span>
                <FileName name={file.name} />
                <small>{isSubmitting ? 'Preparing…' : sizeLabel(file.size)}</small>
              </span>
              <button
                type="button"
                class="icon-button"
                aria-label={`Remove ${file.name}`}
                disabled={isSubmitting}
                onClick={() => {
                  tray.remove(file);
                  done();
                }}
              >
                <CloseIcon />
              </button>
            </li>
          ))}
        </ul>
      )}
      <div aria-live="polite">
        {items.length > 0 && (
          <span class="visually-hidden">{plural(items.length, 'file', 'files')} attached.</span>
        )}
        {named('found') && (
          <Switch
            label="Include location"
            hint={`The GPS location will be ${keeps ? 'kept in' : 'removed from'} ${named('found')}.`}
            on={keeps}
            change={(on) => {
              tray.keepsLocation.value = on;
            }}
          />
        )}
        {named('unknown') && (
          <p class="field-hint">{named('unknown')} may contain a GPS location that Parley can't remove.</p>
        )}
      </div>
    </div>
  );
}
