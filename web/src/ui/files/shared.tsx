// The dialog that lists all files of a conversation, newest first.
import { useState } from 'preact/hooks';
import type { ShownFile } from '../../model/files/contract';
import { showsInline } from '../../model/files/facts';
import { Listing } from '../asking';
import { IconButton } from '../controls';
import { Dialog } from '../dialog';
import { EyeIcon } from '../icons';
import { momentLabel } from '../lib/times';
import { useTeam } from '../team';
import { useView } from '../view';
import { Thumbnail } from './attached';
import { FileCard } from './card';
import { Viewer } from './viewer';

export function SharedFiles({ conversationId }: { readonly conversationId: bigint }) {
  const { dialog, sought } = useView();
  const { files } = useTeam();
  const [viewed, setViewed] = useState<ShownFile>();
  const close = (): void => { dialog.value = null; };
  return (
    <Dialog title="Pictures and files" close={close}>
      <div class="dialog-body">
        <Listing ask={(page) => files.shared(conversationId, page)} about={[conversationId]} none="None yet. Attach one with the paper clip, or drop or paste it into the conversation."
          row={(file) => (
            <li>
              <FileCard file={file} note={[file.sender, file.at && momentLabel(file.at)].join(' · ')} picture={showsInline(file) && <Thumbnail file={file} active view={setViewed} />}>
                <IconButton label="Show in the conversation" click={() => { close(); sought.value = file.messageId; }}><EyeIcon /></IconButton>
              </FileCard>
            </li>
          )}
          after={(items) => viewed && <Viewer first={viewed} among={items} close={() => { setViewed(undefined); }} />} />
      </div>
    </Dialog>
  );
}
