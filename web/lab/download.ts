// Saves a file through the browser's downloads.

// How long the browser has to start a download before the URL of its content is revoked.
const kDownloadStart_ms = 60_000;

export function download(name: string, content: Blob): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), kDownloadStart_ms);
}
