// The dialog that lists all files of a conversation, newest first.
import { useSignal, type ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { showsInline } from '../../model/common/file_types';
import type { ShownFile } from '../../model/contract/files';
import { Dialog } from '../controls/dialog';
import { IconButton } from '../controls/form_controls';
import { HitList } from '../controls/hit_list';
import { EyeIcon } from '../controls/icons';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { dateTimeLabel } from '../text/time_format';
import { Thumbnail } from './attachments';
import { FileCard } from './file_card';
import { PictureViewer, type PictureViewerProps } from './picture_viewer';

// Reads `listed` in a component of its own, so that a change renders only the viewer again, and not the list.
function ListedPictures({
  listed,
  ...viewer
}: Omit<PictureViewerProps, 'candidates'> & { readonly listed: ReadonlySignal<readonly ShownFile[]> }) {
  return <PictureViewer {...viewer} candidates={listed.value} />;
}

export function SharedFiles({ conversationId }: { readonly conversationId: bigint }) {
  const { dialog, jumpTarget } = useView();
  const { files } = useTeam();
  // The files that the list showed last. They stay here while the list reloads, so that the viewer can stay open.
  const listed = useSignal<readonly ShownFile[]>([]);
  const [viewed, setViewed] = useState<ShownFile>();
  const close = (): void => {
    dialog.value = null;
  };
  return (
    <Dialog title="Pictures and files" close={close}>
      <div class="dialog-body">
        <HitList
          loadPage={(page) => files.listShared(conversationId, page)}
          deps={[conversationId]}
          emptyText="No files yet. Use the paper clip to attach one, or drop or paste it into the conversation."
          row={(file) => (
            <li key={[file.messageId, file.id].join()}>
              <FileCard
                file={file}
                note={[file.sender, file.at && dateTimeLabel(file.at)].join(' · ')}
                picture={showsInline(file) && <Thumbnail file={file} active view={setViewed} />}
              >
                <IconButton
                  label="Show in conversation"
                  click={() => {
                    close();
                    jumpTarget.value = file.messageId;
                  }}
                >
                  <EyeIcon />
                </IconButton>
              </FileCard>
            </li>
          )}
          onShown={(shown) => {
            listed.value = shown;
          }}
        />
        {viewed && <ListedPictures first={viewed} listed={listed} close={() => setViewed(undefined)} />}
      </div>
    </Dialog>
  );
}
