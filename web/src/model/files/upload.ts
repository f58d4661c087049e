// Brings one file of the outbox to the cluster. Its request_id and its id are stored before they are used, and the cluster knows
// how much it has: so any tab can go on where another one stopped, and two at once write the same file.
import { FileService } from '../../gen/parley/v1/api_pb';
import type { Caller } from '../../api/caller';
import { CallError } from '../../api/errors';
import type { Attachment, OutboxFile } from '../store';
import type { Uplink } from './uplink';

const methods = FileService.method;

export interface Upload {
  readonly caller: Caller;
  readonly uplink: Uplink;
  readonly attachment: Attachment;
  readonly signal: AbortSignal;
  // Changes what is stored, and tells what is there now. Undefined: its message has left the outbox.
  readonly note: (change: (file: OutboxFile) => OutboxFile) => Promise<OutboxFile | undefined>;
  readonly onProgress: (sentBytes: number) => void;
}

// If this fails, the cluster drops the file a day later.
export function abandon(caller: Caller, fileId: bigint): void {
  caller.write(methods.deleteFile, (requestId) => ({ fileId, requestId })).catch(() => undefined);
}

async function write({ caller, uplink, attachment: { data, preview }, signal, onProgress }: Upload, fileId: bigint, from?: number): Promise<void> {
  let sent = from ?? Number((await caller.read(methods.getFile, { fileId }, { signal })).writtenBytes);
  onProgress(sent);
  await uplink.write(fileId, data, sent, signal, (bytes) => { onProgress(sent += bytes); });
  if (preview) await uplink.writeChunk({ fileId, preview: true }, preview, signal);
}

export async function upload(job: Upload): Promise<void> {
  const { caller, attachment: { facts }, signal } = job;
  const file = await job.note((stored) => ({ requestId: caller.requestIds.make(), ...stored }));
  if (!file || file.isWritten || signal.aborted) return;
  const { requestId = '' } = file;
  // Not where another tab has begun it anew meanwhile.
  const note: Upload['note'] = (change) => job.note((stored) => (stored.requestId === requestId ? change(stored) : stored));
  let { id } = file;
  try {
    if (id === undefined) {
      // Not cut short by a cancel: only its answer tells which file to delete.
      const { fileId } = await caller.read(methods.createFile, { ...facts, sizeBytes: BigInt(facts.sizeBytes), requestId });
      if (!(await note((stored) => ({ ...stored, id: fileId })))) {
        // Its message was cancelled, unless another tab has sent it.
        if (!(await caller.read(methods.getFile, { fileId })).complete) abandon(caller, fileId);
        return;
      }
      id = fileId;
    }
    await write(job, id, file.id === undefined ? 0 : undefined);
    await note((stored) => ({ ...stored, isWritten: true }));
  } catch (error) {
    // The same request_id would get the same answer for ever.
    if (error instanceof CallError && error.kind === 'refused' && (id === undefined || error.reason === 'FILE_NOT_FOUND')) await note((stored) => (stored.id === id ? facts : stored));
    throw error;
  }
}
