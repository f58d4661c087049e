// Buttons to set or remove the user's or a room's picture.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { FileChooser } from './file_chooser';

export function AvatarPicker({
  pictureId,
  roomId,
  children,
}: {
  readonly pictureId: bigint | undefined;
  readonly roomId?: bigint;
  readonly children?: ComponentChildren;
}) {
  const { files } = useTeam();
  const { run, problem, finishedCount } = useAction();
  const [begunAt, setBegunAt] = useState<number>();
  const set = (picture: Blob | null): void => {
    setBegunAt(finishedCount);
    run(() => files.setPicture(picture, roomId));
  };
  return (
    <>
      <div class="buttons">
        {children}
        <FileChooser
          accept="image/*"
          onFiles={([file]) => {
            if (file) set(file);
          }}
          button={(open) => (
            <SmallButton click={open}>{pictureId ? 'Change picture' : 'Add a picture'}</SmallButton>
          )}
        />
        {Boolean(pictureId) && <SmallButton click={() => set(null)}>Remove picture</SmallButton>}
        <p aria-live="polite">{begunAt === finishedCount && 'Saving…'}</p>
      </div>
      <ErrorNotice text={problem} />
    </>
  );
}
