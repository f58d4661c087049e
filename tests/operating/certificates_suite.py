#!/usr/bin/env python3
"""Tests that check-config, doctor and a running node report certificate problems.

These are the problems that would otherwise make clients or the systemd service fail.
"""
import json
import os
import shutil
import ssl
import subprocess
import unittest

from fixtures import BUILD, NEW_KEY_OPTIONS, SERVICE_UID, TIMEOUT_S, Cluster, ProgramTest, needs_root, wait_until

CA = "basicConstraints=critical,CA:TRUE"
SETTINGS = ("--tls", "tls", "--data", "n1", "--certificate", "chain.pem", "--certificate-key", "key.pem")


class Certificates(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / "root").mkdir()
        self.command(
            "openssl",
            "req",
            "-x509",
            *NEW_KEY_OPTIONS,
            "-keyout",
            "root/authority.key",
            "-out",
            "root/authority.crt",
            "-subj",
            "/CN=Root",
        )
        for name, days in (("issuer", 60), ("expired-issuer", -1)):
            (self.folder / name).mkdir()
            self.issue_certificate(f"{name}/authority", "root", name, days, "DNS:ca.example.org", CA)

    def install(
        self, issuer: str = "issuer", with_issuer: bool = True, starts: str = "-1h", usage: str = "serverAuth"
    ) -> str:
        """Writes a new certificate and key to the files that SETTINGS names, and returns the certificate. `issuer` is
        the folder of the signing CA, whose certificate is appended if `with_issuer` is true. `starts` is the start of
        the validity, as an offset from now for faketime.
        """
        request = self.command(
            "openssl",
            "req",
            *NEW_KEY_OPTIONS,
            "-keyout",
            "new.key",
            "-subj",
            "/CN=chat",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
            "-addext",
            f"extendedKeyUsage={usage}",
        )
        leaf = self.command(
            "faketime",
            "-f",
            starts,
            "openssl",
            "x509",
            "-req",
            "-CA",
            f"{issuer}/authority.crt",
            "-CAkey",
            f"{issuer}/authority.key",
            "-copy_extensions",
            "copy",
            "-days",
            30,
            stdin=request,
        )
        (self.folder / "chain.pem").write_text(
            leaf + ((self.folder / issuer / "authority.crt").read_text() if with_issuer else "")
        )
        shutil.move(self.folder / "new.key", self.folder / "key.pem")
        return leaf

    def check_config(self, code: int, settings: tuple[str, ...] = SETTINGS) -> str:
        """Runs `parleyd check-config`, expects the exit code `code`, and returns the errors and warnings."""
        done = subprocess.run(
            [BUILD / "parleyd", "check-config", *settings],
            cwd=self.folder,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
        )
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def start_node(self) -> Cluster:
        cluster = self.cluster(1, tls=True)
        cluster.flags[1] += ["--certificate", self.folder / "chain.pem", "--certificate-key", self.folder / "key.pem"]
        cluster.launch(1)
        cluster.wait_for_log(1, "ready: ")
        return cluster

    def expect_doctor(self, health: str, message: str) -> None:
        def is_reported() -> bool:
            findings = map(
                json.loads, self.parley("--json", "cluster", "doctor", "--data", "n1", code=None).splitlines()
            )
            return any(
                (finding["subject"], finding["health"]) == ("certificates", health) and message in finding["what"]
                for finding in findings
            )

        wait_until(is_reported, f"doctor reports {health}: {message}", 30)

    def test_check_config_verifies_the_chain(self) -> None:
        self.parley("cluster", "init-tls", "tls")
        self.install()
        self.assertEqual(self.check_config(0), "")
        for flaw, code, message in (
            ({"starts": "+3d"}, 1, "is not valid yet"),
            ({"issuer": "expired-issuer"}, 1, 'expired-issuer" has expired'),
            ({"usage": "clientAuth"}, 1, "purpose"),
            ({"with_issuer": False}, 0, "comes without its issuer"),
        ):
            with self.subTest(flaw):
                self.install(**flaw)
                self.assertIn(message, self.check_config(code))

    def test_invalid_renewal_does_not_replace_the_certificate(self) -> None:
        good = self.install()
        cluster = self.start_node()

        def served_certificate() -> str:
            return ssl.get_server_certificate(("127.0.0.1", cluster.client[1]))

        for flaw, message in (
            ({"starts": "+3d"}, "is not valid yet"),
            ({"with_issuer": False}, "comes without its issuer"),
        ):
            self.install(**flaw)
            cluster.wait_for_log(1, message)
            self.assertEqual(served_certificate(), good)
        renewed = self.install()
        wait_until(lambda: served_certificate() == renewed, "the good renewal is in use")

    def test_doctor_reports_what_clients_reject(self) -> None:
        self.install(issuer="expired-issuer")
        self.start_node()
        self.expect_doctor("wrong", "chain that clients reject")
        self.install(with_issuer=False)
        self.expect_doctor("warning", "without its issuer")
        self.install()
        self.expect_doctor("ok", "")

    @needs_root
    def test_check_config_as_root_reads_the_files_as_the_service(self) -> None:
        self.folder.chmod(0o755)
        for name in ("n1", "tls"):
            (self.folder / name).mkdir()
            os.chown(self.folder / name, SERVICE_UID, SERVICE_UID)
        self.parley("cluster", "init-tls", "tls")
        self.install()
        (self.folder / "chain.pem").chmod(0o644)
        self.assertIn("cannot read key.pem", self.check_config(1))
        os.chown(self.folder / "key.pem", 0, SERVICE_UID)
        (self.folder / "key.pem").chmod(0o640)
        self.assertEqual(self.check_config(0), "")

    def test_check_config_says_how_to_use_a_domain_that_the_ca_may_not_certify(self) -> None:
        self.parley("cluster", "init-tls", "tls", "--domain", "example.org")
        settings = ("--tls", "tls", "--advertise-http", "https://chat.example.net")
        self.assertIn("needs a certificate from --acme or --certificate", self.check_config(1, settings))
        self.assertIn(
            "only once the node has the public certificate",
            self.check_config(0, (*settings, "--acme", "https://127.0.0.1:1/directory")),
        )

    def test_suggested_commands_quote_a_folder_with_a_space(self) -> None:
        self.assertIn("parley cluster init-tls 'our tls'", self.check_config(1, ("--tls", "our tls")))
        self.assertIn("--tls 'our tls'", self.parley("cluster", "init-tls", "our tls"))

    def test_validity_period_of_the_cluster_ca_is_checked(self) -> None:
        self.assertIn(
            "set the clock",
            self.command("faketime", "1970-01-02", BUILD / "parley", "cluster", "init-tls", "tls", code=1),
        )
        self.command("faketime", "-f", "+1y", BUILD / "parley", "cluster", "init-tls", "tls")
        self.assertIn("tls/authority.crt is not valid yet", self.check_config(1, ("--tls", "tls")))
        cluster = self.cluster(1)
        cluster.flags[1] = ["--tls", self.folder / "tls"]
        cluster.launch(1)
        cluster.wait_for_log(1, "ready: ")
        self.expect_doctor("wrong", "cluster CA")


if __name__ == "__main__":
    unittest.main()
