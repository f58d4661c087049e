#!/usr/bin/env python3
"""Tests `parley cluster doctor`, and the alert rules and dashboard queries on a real Prometheus, as nodes fail."""
import contextlib
import json
import re
import shutil
import subprocess
import unittest
import urllib.parse
import urllib.request
from typing import Any

import yaml
from fixtures import BUILD, ROOT, TIMEOUT_S, Cluster, ProgramTest, free_port, register, wait_until
from manual import PAGES

MONITORING_FOLDER = ROOT / "packaging/monitoring"


class Monitoring(ProgramTest):
    def start_prometheus(self, cluster: Cluster) -> None:
        """Sets Prometheus up as docs/operate/monitor.md describes, but with the cluster's addresses and short
        intervals.
        """
        (documented,) = re.findall(r"^```yaml\n(.*?)^```", PAGES["monitor"], re.MULTILINE | re.DOTALL)
        config = yaml.safe_load(documented) | {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}}
        config["scrape_configs"][0]["static_configs"][0]["targets"] = [
            f"127.0.0.1:{port}" for port in cluster.client.values()
        ]
        (self.folder / "prometheus.yml").write_text(json.dumps(config))
        for file in (MONITORING_FOLDER / "alerts.yml", self.folder / "tls/authority.crt"):
            shutil.copy(file, self.folder)
        self.address = f"127.0.0.1:{free_port()}"
        prometheus = self.enterContext(
            subprocess.Popen(
                [
                    shutil.which("prometheus") or ROOT / "build/unpacked/usr/bin/prometheus",
                    "--config.file=prometheus.yml",
                    "--storage.tsdb.path=series",
                    f"--web.listen-address={self.address}",
                    "--log.level=error",
                ],
                cwd=self.folder,
            )
        )
        self.addCleanup(prometheus.kill)

    def query(self, expression: str) -> Any:
        url = f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"
        with contextlib.suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            url, timeout=TIMEOUT_S
        ) as response:
            return json.load(response)["data"]["result"]
        return []

    def expect(self, alerts: set[str], findings: set[tuple[str, str]]) -> None:
        """Waits for exactly these alerts and findings of doctor.

        Ignores those that depend on the test machine: its disk, and elections and stalls under load.
        """
        wait_until(
            lambda: alerts
            == {
                alert["metric"]["alertname"].removeprefix("Parley")
                for alert in self.query('ALERTS{alertname!~".*(Disk|Elects|Stalls).*"}')
            },
            f"alerts: {alerts}",
        )

        def current_findings() -> set[tuple[str, str]]:
            lines = map(json.loads, self.parley("--json", "cluster", "doctor", "--data", "n1", code=None).splitlines())
            return {
                (finding["subject"], finding["health"])
                for finding in lines
                if finding["health"] != "ok" and finding["subject"] != "disk"
            }

        wait_until(lambda: current_findings() == findings, f"the doctor finds: {findings}")

    def test_alerts_on_backups_and_certificates_in_simulated_time(self) -> None:
        self.command(
            shutil.which("promtool") or ROOT / "build/unpacked/usr/bin/promtool",
            "test",
            "rules",
            ROOT / "tests/operating/alert_cases.yml",
        )

    def test_alerts_and_doctor_report_each_fault_and_dashboard_has_data(self) -> None:
        cluster = self.cluster(3, tls=True)
        chain, key = self.issue_certificate("brief", "tls", "brief", days=3)
        cluster.flags[3] += ["--certificate", chain, "--certificate-key", key]
        self.start_prometheus(cluster)
        cluster.start()
        register(cluster)
        panels = json.loads((MONITORING_FOLDER / "dashboard.json").read_text())["panels"]
        for expression in [
            *(target["expr"].replace("$__rate_interval", "1m") for panel in panels for target in panel["targets"]),
            *re.findall(r"parley_\w+", (MONITORING_FOLDER / "alerts.yml").read_text()),
        ]:
            wait_until(lambda: self.query(expression), f"something to show for {expression}")
        self.expect({"CertificateExpires"}, {("certificates", "warning")})
        good = key.read_bytes()
        shutil.copy(self.folder / "tls/authority.key", key)
        self.expect({"CertificateExpires", "CertificateRefused"}, {("certificates", "wrong")})
        key.write_bytes(good)
        self.expect({"CertificateExpires"}, {("certificates", "warning")})
        cluster.kill_node(3)
        self.expect({"NodeDown"}, {("majority", "warning"), ("ports", "wrong")})
        self.assertIn("parley cluster replace 3", self.parley("cluster", "doctor", "--data", "n1", code=1))
        self.command(BUILD / "parleyd", "--id", 3, "--data", "n3", "--recover-alone", "--force")
        cluster.launch(3)
        self.expect(
            {"TwoClusters", "CertificateExpires"},
            {("majority", "warning"), ("nodes", "wrong"), ("certificates", "warning")},
        )
        cluster.kill_node(3)
        cluster.kill_node(2)
        self.expect(
            {"NodeDown", "NodeInTrouble", "TakesNoWrites"},
            {("majority", "wrong"), ("ports", "wrong"), ("nodes", "wrong")},
        )


if __name__ == "__main__":
    unittest.main()
