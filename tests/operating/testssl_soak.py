#!/usr/bin/env python3
"""What testssl.sh says of the page's port: with a certificate as public authorities make them, and with the cluster's."""
import json
import ssl
import subprocess
import unittest

from ground import Cluster, Ground

NOTES = ("DEBUG", "INFO", "OK", "LOW")


class Scan(Ground):
    def findings(self, cluster: Cluster, authority: str) -> set[str]:
        """Those that are worse than a note."""
        cluster.flags[1] += ["--advertise-http", "https://localhost"]
        cluster.start()
        subprocess.run(["testssl", "--quiet", "--warnings", "batch", "--nodns", "none", "--ip", "127.0.0.1", "--add-ca", f"{authority}/authority.crt",
                        "--jsonfile", "found.json", f"localhost:{cluster.http[1]}"],
                       cwd=self.folder, capture_output=True, timeout=1_800)
        # That one is about its own OpenSSL.
        found = [each for each in json.loads((self.folder / "found.json").read_text()) if each["id"] != "engine_problem"]
        self.assertIn(("TLS1_3", "OK"), [(each["id"], each["severity"]) for each in found])
        print(f"\n{len(found)} checks")
        for each in found:
            if each["severity"] not in NOTES[:-1]:
                print(f"{each['severity']} {each['id']}: {each['finding']}")
        return {each["id"] for each in found if each["severity"] not in NOTES}

    def test_a_certificate_of_ones_own(self) -> None:
        cluster = self.cluster(1, tls=True)
        self.parley("cluster", "init-tls", "public")
        chain, key = self.certify("own", "public", "localhost", 90, "DNS:localhost,IP:127.0.0.1",
                                  "crlDistributionPoints=URI:http://authority.invalid/crl", "extendedKeyUsage=serverAuth")
        cluster.flags[1] += ["--certificate", chain, "--certificate-key", key]
        cluster.tls = ssl.create_default_context(cafile=self.folder / "public/authority.crt")
        self.assertEqual(self.findings(cluster, "public"), set())

    def test_the_certificate_of_the_cluster(self) -> None:
        # Every node can certify itself, so no list could revoke one (docs/security.md).
        self.assertEqual(self.findings(self.cluster(1, tls=True), "tls"), {"cert_revocation"})


if __name__ == "__main__":
    unittest.main()
