// The FileService of a FakeCluster.
import { create } from '@bufbuild/protobuf';
import { Code, type ConnectError, type ConnectRouter, type HandlerContext } from '@connectrpc/connect';

import { FileSchema, FileService, type File } from '../src/gen/parley/v1/api_pb';
import { kChunk_bytes } from '../src/model/common/file_types';

export class FakeFiles {
  readonly held = new Map<bigint, { readonly file: File; readonly chunks: Uint8Array[] }>();
  writes = 0;
  isFull = false;
  isBehind = false; // If true, GetFile responds like a node that has no majority and knows no files.
  loseCreations = 0; // This many of the next CreateFile calls are executed, but their responses are lost.
  // The file id by request id. Zero if the call was refused.
  private readonly results = new Map<string, bigint>();

  constructor(private readonly refusal: (code: Code, reason: string) => ConnectError) {}

  // Returns the file's content up to the first missing chunk.
  bytes(id: bigint): Buffer {
    const { chunks } = this.find(id);
    return Buffer.concat(chunks.slice(0, [...chunks, undefined].indexOf(undefined)));
  }

  whole(id: bigint): File {
    if (!this.isComplete(id)) throw this.refusal(Code.FailedPrecondition, 'FILE_INCOMPLETE');
    return this.find(id).file;
  }

  serve(rpc: ConnectRouter['rpc'], arrive: (name: string, context: HandlerContext) => Promise<void>): void {
    const methods = FileService.method;
    rpc(methods.getFileLimits, async (_request, context) => {
      await arrive('getFileLimits', context);
      return { fileBytes: 25_000_000n };
    });
    rpc(methods.createFile, async ({ requestId, name, mediaType, sizeBytes }, context) => {
      await arrive('createFile', context);
      const id = this.results.get(requestId) ?? BigInt(this.isFull ? 0 : this.results.size + 1);
      if (id !== 0n && !this.results.has(requestId))
        this.held.set(id, { file: create(FileSchema, { id, name, mediaType, sizeBytes }), chunks: [] });
      this.results.set(requestId, id);
      if (id === 0n) throw this.refusal(Code.FailedPrecondition, 'ACCOUNT_FULL');
      if (this.loseCreations-- > 0) throw new TypeError('fetch failed');
      return { fileId: id };
    });
    rpc(methods.writeFile, async ({ fileId, offsetBytes, data }, context) => {
      await arrive('writeFile', context);
      this.find(fileId).chunks[Number(offsetBytes) / kChunk_bytes] = data;
      this.writes += 1;
      return {};
    });
    rpc(methods.getFile, async ({ fileId, stale }, context) => {
      await arrive('getFile', context);
      if (this.isBehind)
        throw stale
          ? this.refusal(Code.NotFound, 'FILE_NOT_FOUND')
          : this.refusal(Code.Unavailable, 'NO_LEADER');
      return { writtenBytes: BigInt(this.bytes(fileId).length), complete: this.isComplete(fileId) };
    });
    rpc(methods.readFile, async ({ fileId, offsetBytes }, context) => {
      await arrive('readFile', context);
      return { data: this.find(fileId).chunks[Number(offsetBytes) / kChunk_bytes]! };
    });
    rpc(methods.deleteFile, async ({ fileId }, context) => {
      await arrive('deleteFile', context);
      this.held.delete(fileId);
      return {};
    });
  }

  private isComplete(id: bigint): boolean {
    return this.bytes(id).length === Number(this.find(id).file.sizeBytes);
  }

  private find(id: bigint) {
    const found = this.held.get(id);
    if (!found) throw this.refusal(Code.NotFound, 'FILE_NOT_FOUND');
    return found;
  }
}
