// Shows the same step of a trace under its own protocol and under Raft.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { errorMessage, fetchDiagramFile } from './api';
import { download } from './download';
import { RunDiagram } from './run_diagram';
import { RunSummary } from './run_summary';
import type { Runs } from './use_runs';

export function Comparison({ result, step }: { result: Runs | undefined; step: number }): JSX.Element {
  const [exportError, setExportError] = useState<string>();
  if (result === undefined) return <div class="comparison" aria-busy="true" />;
  const { trace, runs } = result;
  const error = result.error ?? exportError;
  const exportDiagram = (protocol: string): void => {
    setExportError(undefined);
    fetchDiagramFile(trace, protocol).then(
      (file) => download(`${protocol}.svg`, file),
      (failure: unknown) => setExportError(errorMessage(failure)),
    );
  };
  return (
    <>
      {error !== undefined && (
        <p class="error" role="alert">
          {error}
        </p>
      )}
      <div class={runs.length > 1 ? 'comparison two' : 'comparison'}>
        {runs.map((run) => (
          <RunSummary run={run} step={step} />
        ))}
        {runs.map((run) => (
          <RunDiagram run={run} step={step} onExport={() => exportDiagram(run.protocol.name)} />
        ))}
      </div>
    </>
  );
}
