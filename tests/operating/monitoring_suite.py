#!/usr/bin/env python3
"""The doctor, and a real Prometheus with the alert rules and the dashboard's queries, before nodes that fall ill."""
import contextlib
import json
import re
import shutil
import subprocess
import unittest
import urllib.parse
import urllib.request
from typing import Any

from ground import BUILD, PATIENCE_S, ROOT, Cluster, Ground, end, free_port, register, wait_until

SHIPPED = ROOT / "packaging/monitoring"


class Monitoring(Ground):
    def start_prometheus(self, cluster: Cluster) -> None:
        (self.folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(SHIPPED / "alerts.yml")],
            "scrape_configs": [{"job_name": "parley", "scheme": "https", "tls_config": {"ca_file": "tls/authority.crt"},
                                "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in cluster.client.values()]}]}]}))
        self.address = f"127.0.0.1:{free_port()}"
        prometheus = self.enterContext(subprocess.Popen(
            [shutil.which("prometheus") or ROOT / "build/unpacked/usr/bin/prometheus", "--config.file=prometheus.yml",
             "--storage.tsdb.path=series", f"--web.listen-address={self.address}", "--log.level=error"], cwd=self.folder))
        self.addCleanup(prometheus.kill)

    def query(self, expression: str) -> Any:
        url = f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"
        with contextlib.suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=PATIENCE_S) as answer:
            return json.load(answer)["data"]["result"]
        return []

    def expect(self, alerts: set[str], findings: set[tuple[str, str]]) -> None:
        """But for what depends on the machine of the test: its disk, and elections and stalls under load."""
        wait_until(lambda: alerts == {each["metric"]["alertname"].removeprefix("Parley")
                                      for each in self.query('ALERTS{alertname!~".*(Disk|Elects|Stalls).*"}')}, f"alerts: {alerts}")

        def found() -> set[tuple[str, str]]:
            lines = map(json.loads, self.parley("--json", "cluster", "doctor", "--data", "n1", code=None).splitlines())
            return {(each["subject"], each["health"]) for each in lines if each["health"] != "ok" and each["subject"] != "disk"}
        wait_until(lambda: found() == findings, f"the doctor finds: {findings}")

    def test_dashboard_alerts_and_doctor(self) -> None:
        cluster = self.cluster(3, tls=True)
        chain, key = self.certify("brief", "tls", "brief", days=3)
        cluster.flags[3] += ["--certificate", chain, "--certificate-key", key]
        self.start_prometheus(cluster)
        cluster.start()
        register(cluster)
        panels = json.loads((SHIPPED / "dashboard.json").read_text())["panels"]
        for expression in [*(target["expr"].replace("$__rate_interval", "1m") for panel in panels for target in panel["targets"]),
                           *re.findall(r"parley_\w+", (SHIPPED / "alerts.yml").read_text())]:
            wait_until(lambda: self.query(expression), f"something to show for {expression}")
        self.expect({"CertificateExpires"}, {("certificates", "warning")})
        good = key.read_bytes()
        shutil.copy(self.folder / "tls/authority.key", key)
        self.expect({"CertificateExpires", "CertificateRefused"}, {("certificates", "wrong")})
        key.write_bytes(good)
        self.expect({"CertificateExpires"}, {("certificates", "warning")})
        end(cluster, 3, kill=True)
        self.expect({"NodeDown"}, {("majority", "warning"), ("ports", "wrong")})
        self.assertIn("parley cluster replace 3", self.parley("cluster", "doctor", "--data", "n1", code=1))
        self.command(BUILD / "parleyd", "--id", 3, "--data", "n3", "--recover-alone", "--force")
        cluster.launch(3)
        self.expect({"TwoClusters", "CertificateExpires"}, {("majority", "warning"), ("nodes", "wrong"), ("certificates", "warning")})
        end(cluster, 3, kill=True)
        end(cluster, 2, kill=True)
        self.expect({"NodeDown", "NodeInTrouble", "TakesNoWrites"}, {("majority", "wrong"), ("ports", "wrong"), ("nodes", "wrong")})


if __name__ == "__main__":
    unittest.main()
