#!/usr/bin/env python3
"""Scans the web app's port with testssl.sh, with a certificate like a public CA's and with one from the
cluster's CA.
"""
import json
import ssl
import subprocess
import unittest

from fixtures import Cluster, ProgramTest

HARMLESS_SEVERITIES = ("DEBUG", "INFO", "OK", "LOW")


class Scan(ProgramTest):
    def findings(self, cluster: Cluster, ca_folder: str) -> set[str]:
        """Starts the cluster and scans it. Returns the ids of the findings of medium or higher severity."""
        cluster.flags[1] += ["--advertise-http", "https://localhost"]
        cluster.start()
        subprocess.run(
            [
                "testssl",
                "--quiet",
                "--warnings",
                "batch",
                "--nodns",
                "none",
                "--ip",
                "127.0.0.1",
                "--add-ca",
                f"{ca_folder}/authority.crt",
                "--jsonfile",
                "found.json",
                f"localhost:{cluster.http[1]}",
            ],
            cwd=self.folder,
            capture_output=True,
            timeout=1_800,
        )
        # The finding "engine_problem" is about testssl.sh's own copy of OpenSSL.
        found = [
            finding
            for finding in json.loads((self.folder / "found.json").read_text())
            if finding["id"] != "engine_problem"
        ]
        self.assertIn(("TLS1_3", "OK"), [(finding["id"], finding["severity"]) for finding in found])
        print(f"\n{len(found)} checks")
        for finding in found:
            if finding["severity"] not in HARMLESS_SEVERITIES[:-1]:
                print(f"{finding['severity']} {finding['id']}: {finding['finding']}")
        return {finding["id"] for finding in found if finding["severity"] not in HARMLESS_SEVERITIES}

    def test_operators_certificate_has_no_findings(self) -> None:
        cluster = self.cluster(1, tls=True)
        self.parley("cluster", "init-tls", "public")
        chain, key = self.issue_certificate(
            "own",
            "public",
            "localhost",
            90,
            "DNS:localhost,IP:127.0.0.1",
            "crlDistributionPoints=URI:http://authority.invalid/crl",
            "extendedKeyUsage=serverAuth",
        )
        cluster.flags[1] += ["--certificate", chain, "--certificate-key", key]
        cluster.tls = ssl.create_default_context(cafile=self.folder / "public/authority.crt")
        self.assertEqual(self.findings(cluster, "public"), set())

    def test_cluster_certificate_lacks_only_revocation(self) -> None:
        # A revocation list would have no effect, because every node holds the CA's key and could issue itself a new
        # certificate (docs/security.md).
        self.assertEqual(self.findings(self.cluster(1, tls=True), "tls"), {"cert_revocation"})


if __name__ == "__main__":
    unittest.main()
