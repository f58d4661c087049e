// A card with a file's name and size, and links to open and download it.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { opensInTab, sizeLabel } from '../../model/common/file_types';
import type { ShownFile } from '../../model/contract/files';
import { DownloadIcon, FileIcon } from '../controls/icons';
import { useIsNear } from '../state/picture_hooks';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';

// A long name is truncated before its extension, so that the file type stays visible. Bidi controls are
// removed, because they could make "fdp.exe" look like "exe.pdf".
export function FileName({ name }: { readonly name: string }) {
  const shownName = name.replace(/\p{Bidi_Control}/gu, '');
  const [stem, extension] = shownName.split(/(?=\.\w{1,8}$)/u);
  return (
    <b class="file-name" title={shownName}>
      <bdi>{stem}</bdi>
      {extension}
    </b>
  );
}

const withDownload = (address: string, isDownload: boolean): string =>
  isDownload ? `${address}&download` : address;

// Returns the attributes for the links that open and download a file.
// - The link's address contains a download ticket, which must be fetched from a node. The ticket is fetched
//   before the click. WebKit allows a new tab to open only while the click is being handled, and a ticket
//   that was requested at the click would arrive after that.
// - A file always opens in a new tab. If it opened in the web app's own tab and the node had just failed, an
//   error page would replace the chat.
function useFileLinks(file: ShownFile, isNear: boolean) {
  const { files } = useTeam();
  const { run, problem } = useAction();
  const prefetch = (): void => {
    if (file.id !== 0n && !files.isGone(file) && files.cachedUrl(file.id) === undefined)
      void files.fetchUrl(file.id);
  };
  useEffect(() => {
    if (isNear) prefetch();
  }, [isNear, file.id]);

  const openWhenKnown = (isDownload: boolean): void => {
    run(async () => {
      const tab = window.open();
      if (!tab)
        return {
          ok: false,
          unknown: false,
          reason: 'TAB_BLOCKED',
          message: 'The browser blocked the new tab. Try again.',
        };
      tab.opener = null;
      const outcome = await files.fetchUrl(file.id);
      if (outcome.ok) tab.location.replace(withDownload(outcome.value, isDownload));
      else tab.close();
      return outcome;
    });
  };
  const linkTo = (isDownload: boolean) => {
    if (file.id === 0n) return { role: 'link', 'aria-disabled': true } as const;
    const href = (): string => {
      const address = files.cachedUrl(file.id);
      return address === undefined ? '#' : withDownload(address, isDownload);
    };
    // Refreshes the link's address, because its ticket may have expired, or its node may have failed, since
    // the link was rendered.
    const update = ({ currentTarget }: { readonly currentTarget: HTMLAnchorElement }): void => {
      currentTarget.href = href();
      prefetch();
    };
    const onClick = (event: MouseEvent & { readonly currentTarget: HTMLAnchorElement }): void => {
      event.currentTarget.href = href();
      if (files.cachedUrl(file.id) !== undefined) {
        run(() => files.fetchUrl(file.id)); // Finds out whether the file has been deleted.
        return;
      }
      event.preventDefault();
      openWhenKnown(isDownload);
    };
    return {
      href: href(),
      target: '_blank',
      rel: 'noopener',
      ...(isDownload && { download: '' }),
      onClick,
      onFocus: update,
      onPointerEnter: update,
      onPointerDown: update,
    };
  };
  return { linkTo, problem };
}

interface CardProps {
  readonly file: ShownFile;
  readonly note?: string;
  readonly active?: boolean; // Whether its links are in the tab order.
  readonly picture?: ComponentChildren; // Shown instead of the icon.
  readonly children?: ComponentChildren; // Additional buttons.
}

export function FileCard({ file, note, active = true, picture, children }: CardProps) {
  const { files } = useTeam();
  const card = useRef<HTMLDivElement>(null);
  const { linkTo, problem } = useFileLinks(file, useIsNear(card));
  const isGone = files.isGone(file);
  const opens = opensInTab(file);
  const size = sizeLabel(file.sizeBytes);
  const tabIndex = active && file.id !== 0n ? 0 : -1;
  return (
    <div ref={card} class="file-card">
      {isGone ? (
        <span class="file-gone" role={problem === undefined ? undefined : 'alert'}>
          <FileIcon />
          This file was deleted.
        </span>
      ) : (
        <>
          {picture}
          <a class="file-open" tabIndex={tabIndex} {...linkTo(!opens)}>
            <span class="visually-hidden">{opens ? 'Open' : 'Save'}</span>
            {!picture && (
              <span class="file-icon">
                <FileIcon />
              </span>
            )}
            <span>
              <FileName name={file.name} />
              <small>
                {size}
                {note && ` · ${note}`}
              </small>
            </span>
          </a>
          <a
            class="icon-button"
            aria-label={`Download ${file.name}`}
            data-tip="Download"
            tabIndex={tabIndex}
            {...linkTo(true)}
          >
            <DownloadIcon />
          </a>
        </>
      )}
      {children}
      {!isGone && problem !== undefined && (
        <div class="field-error" role="alert">
          {problem}
        </div>
      )}
    </div>
  );
}
