// Uploads one file from the outbox. The request id and the file id are saved before they are used, and the
// cluster records how much it has received. So any tab can resume another tab's upload, and two tabs that
// upload at once write to the same file.
import type { FailoverCaller } from '../../api/failover_caller';
import { CallError } from '../../api/errors';
import { FileService } from '../../gen/parley/v1/api_pb';
import type { Attachment, OutboxFile } from '../storage/store';
import type { ChunkUploader } from './chunk_uploader';

const methods = FileService.method;

export interface Upload {
  readonly caller: FailoverCaller;
  readonly uploader: ChunkUploader;
  readonly attachment: Attachment;
  readonly signal: AbortSignal;
  // Updates the file's record in the outbox and returns the result. Returns undefined if the message has left
  // the outbox.
  readonly updateRecord: (change: (file: OutboxFile) => OutboxFile) => Promise<OutboxFile | undefined>;
  readonly onProgress: (sentBytes: number) => void;
}

// Deletes a file that will not be sent. If the call fails, the cluster deletes the file when it expires.
export function deleteUnsentFile(caller: FailoverCaller, fileId: bigint): void {
  caller.write(methods.deleteFile, (requestId) => ({ fileId, requestId })).catch(() => undefined);
}

async function write(
  { caller, uploader, attachment: { data, preview }, signal, onProgress }: Upload,
  fileId: bigint,
  from?: number,
): Promise<void> {
  let sent = from ?? Number((await caller.read(methods.getFile, { fileId }, { signal })).writtenBytes);
  onProgress(sent);
  await uploader.write(fileId, data, sent, signal, (bytes) => onProgress((sent += bytes)));
  if (preview) await uploader.writeChunk({ fileId, preview: true }, preview, signal);
}

export async function upload(job: Upload): Promise<void> {
  const {
    caller,
    attachment: { facts },
    signal,
  } = job;
  const file = await job.updateRecord((stored) => ({ requestId: caller.requestIds.make(), ...stored }));
  if (!file || file.isWritten || signal.aborted) return;
  const { requestId = '' } = file;
  // Leaves the record alone if another tab has restarted the upload with a new request id.
  const updateRecord: Upload['updateRecord'] = (change) =>
    job.updateRecord((stored) => (stored.requestId === requestId ? change(stored) : stored));
  let { id } = file;
  try {
    if (id === undefined) {
      // This call deliberately does not use the abort signal. If the user cancels the upload meanwhile, the
      // file that the call creates must be deleted. That needs the file's id, which only the call's response
      // contains.
      const { fileId } = await caller.read(methods.createFile, {
        ...facts,
        sizeBytes: BigInt(facts.sizeBytes),
        requestId,
      });
      if (!(await updateRecord((stored) => ({ ...stored, id: fileId })))) {
        // The message left the outbox during the call: either the user cancelled it, or another tab sent it.
        // Delete the file only if it is incomplete, because a message with an incomplete file cannot have
        // been sent.
        if (!(await caller.read(methods.getFile, { fileId })).complete) deleteUnsentFile(caller, fileId);
        return;
      }
      id = fileId;
    }
    await write(job, id, file.id === undefined ? 0 : undefined);
    await updateRecord((stored) => ({ ...stored, isWritten: true }));
  } catch (error) {
    // Forget the request id and the file id, because a retry with them would get the same refusal.
    if (
      error instanceof CallError &&
      error.kind === 'refused' &&
      (id === undefined || error.reason === 'FILE_NOT_FOUND')
    )
      await updateRecord((stored) => (stored.id === id ? facts : stored));
    throw error;
  }
}
