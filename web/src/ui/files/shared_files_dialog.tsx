// The dialog that lists all files of a conversation, newest first.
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
import { PictureViewer } from './picture_viewer';

export function SharedFiles({ conversationId }: { readonly conversationId: bigint }) {
  const { dialog, jumpTarget } = useView();
  const { files } = useTeam();
  // The viewer's current picture. A reload of the list creates a new viewer, which then continues at this picture.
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
          footer={(items) =>
            viewed && (
              <PictureViewer
                first={viewed}
                candidates={items}
                onShown={setViewed}
                close={() => setViewed(undefined)}
              />
            )
          }
        />
      </div>
    </Dialog>
  );
}
