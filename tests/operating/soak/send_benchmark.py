"""Runs `parley bench send` on new clusters, for the soak tests that compare the cost of sends."""
import json
import shutil
from typing import Any

from fixtures import Cluster, ProgramTest, wait_until


class SendBenchmarkTest(ProgramTest):
    def benchmark_sends(self, cluster: Cluster, seconds: int) -> dict[str, Any]:
        """Starts the cluster, and sends from 64 clients that are spread over its nodes. Then kills the nodes and
        deletes their data folders. Returns the benchmark's JSON report.
        """
        cluster.start()
        wait_until(cluster.leader, "all nodes follow one leader")
        servers = ",".join(f"localhost:{port}" for port in cluster.client.values())
        authority = ["--authority", cluster.folder / "tls/authority.crt"] if cluster.tls else []
        options = ["--json", "--servers", servers, *authority, "--timeout", 60]
        output = self.parley(*options, "bench", "send", "--seconds", seconds, "--warmup", 1)
        # The benchmark ends by deleting its accounts, and the nodes are now deleting those accounts' messages. Kill the
        # nodes, so that this work does not slow down the next measurement.
        for node in cluster.ids:
            cluster.kill_node(node)
            shutil.rmtree(cluster.data_folder(node))
        report: dict[str, Any] = json.loads(output.splitlines()[-1])
        self.assertEqual(report["errors"], 0)
        return report
