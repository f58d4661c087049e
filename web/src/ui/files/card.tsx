// A file by its name and size, with the ways to open and to save it.
import type { ComponentChildren } from 'preact';
import type { ShownFile } from '../../model/files/contract';
import { opensInTab, sizeLabel } from '../../model/files/facts';
import { useAction } from '../asking';
import { DownloadIcon, FileIcon } from '../icons';
import { useTeam } from '../team';

// Cut in the middle: the ending says what it is. A mark of direction could make "exe.pdf" of "fdp.exe".
export function FileName({ name }: { readonly name: string }) {
  const [stem, ending] = name.replace(/\p{Bidi_Control}/gu, '').split(/(?=\.\w{1,8}$)/u);
  return <b class="file-name" title={name}><bdi>{stem}</bdi>{ending}</b>;
}

// Never in this tab: should the node die just now, an error would take the page's place.
function follow(address: string, saves: boolean): void {
  Object.assign(document.createElement('a'), { href: address, target: '_blank', rel: 'noopener' }, saves && { href: `${address}&download`, download: '' }).click();
}

interface CardProps {
  readonly file: ShownFile;
  readonly note?: string;
  readonly active?: boolean;                     // it is in the tab order
  readonly picture?: ComponentChildren;          // in place of the icon
  readonly children?: ComponentChildren;         // more buttons
}

export function FileCard({ file, note, active = true, picture, children }: CardProps) {
  const { files } = useTeam();
  const { run, problem } = useAction();
  const isGone = files.isGone(file);
  const opens = opensInTab(file);
  const size = sizeLabel(file.sizeBytes);
  // The address is asked for at the click: it expires, and its node may be gone.
  const getting = (saves: boolean) => ({
    tabIndex: active ? 0 : -1,
    disabled: file.id === 0n,
    onClick: () => { run(() => files.address(file.id), (address) => { follow(address, saves); }); },
  });
  return (
    <div class="file-card">
      {isGone ? <span class="file-gone" role={problem === undefined ? undefined : 'alert'}><FileIcon />This file was deleted.</span> : (
        <>
          {picture}
          <button type="button" class="file-open" {...getting(!opens)}>
            <span class="vh">{opens ? 'Open' : 'Save'}</span>
            {!picture && <span class="file-icon"><FileIcon /></span>}
            <span><FileName name={file.name} /><small>{size}{note && ` · ${note}`}</small></span>
          </button>
          <button type="button" class="icon-button" aria-label={`Download ${file.name}`} data-tip="Download" {...getting(true)}><DownloadIcon /></button>
        </>
      )}
      {children}
      {!isGone && problem !== undefined && <div class="field-error" role="alert">{problem}</div>}
    </div>
  );
}
