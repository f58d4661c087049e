// Sends SIGSTOP to a process and waits until all its threads have stopped. kill() only queues the signal. On
// a busy machine, the threads can keep running long enough to commit a write.
import type { ChildProcess } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';

// The format of /proc/PID/task/ID/stat is "ID (name) STATE …". The name may contain parentheses.
function stillRuns(tasks: string, id: string): boolean {
  try {
    const stat = readFileSync(`${tasks}/${id}/stat`, 'latin1');
    return !['T', 't', 'Z', 'X'].includes(stat.charAt(stat.lastIndexOf(')') + 2));
  } catch {
    return false; // The thread has exited.
  }
}

export async function freeze(child: ChildProcess | undefined): Promise<void> {
  if (!child?.kill('SIGSTOP')) return; // The process has exited.
  const tasks = `/proc/${String(child.pid)}/task`;
  const deadline = Date.now() + 30_000;
  while (
    child.exitCode === null &&
    child.signalCode === null &&
    readdirSync(tasks).some((id) => stillRuns(tasks, id))
  ) {
    if (Date.now() > deadline)
      throw new Error(`process ${String(child.pid)} did not stop within 30 s of SIGSTOP`);
    await new Promise((resolve) => {
      setTimeout(resolve, 2);
    });
  }
}
