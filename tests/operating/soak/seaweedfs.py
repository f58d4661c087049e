"""Runs SeaweedFS, a real S3 server, on loopback. The environment variable PARLEY_WEED names the program `weed`."""
import hashlib
import json
import os
import subprocess

from fixtures import ProgramTest, free_port, wait_until

KEY_ID, SECRET = "parley", "se/cr+et-of-the-soak"


class SeaweedFsTest(ProgramTest):
    """A test that can start a server with one bucket, named `backups`."""

    def start_seaweedfs(self) -> None:
        folder = self.folder / "seaweedfs"
        folder.mkdir()
        identity = {
            "name": "parley",
            "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}],
            "actions": ["Admin", "Read", "Write", "List"],
        }
        (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        self.s3_port = free_port()
        self.https_port = free_port()
        self.parley("cluster", "init-tls", "ca", "--domain", "example.org")
        certificate, key = self.issue_certificate("s3", "ca", "s3")
        ports = [
            f"-{name}={free_port()}"
            for part in ("master", "volume", "filer")
            for name in (f"{part}.port", f"{part}.port.grpc")
        ]
        with (folder / "log").open("wb") as log:
            server = subprocess.Popen(
                [
                    os.environ["PARLEY_WEED"],
                    "-logtostderr",
                    "server",
                    "-dir=.",
                    "-ip=127.0.0.1",
                    "-ip.bind=127.0.0.1",
                    "-master.telemetry=false",
                    "-master.volumeSizeLimitMB=1000",
                    "-volume.max=100",
                    "-filer.localSocket=filer.sock",
                    "-s3.localSocket=s3.sock",
                    *ports,
                    "-s3",
                    "-s3.config=s3.json",
                    f"-s3.port={self.s3_port}",
                    f"-s3.port.grpc={free_port()}",
                    "-s3.port.iceberg=0",
                    f"-s3.port.https={self.https_port}",
                    f"-s3.cert.file={certificate}",
                    f"-s3.key.file={key}",
                ],
                cwd=folder,
                stdout=log,
                stderr=log,
            )
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def is_ready() -> bool:
            self.assertIsNone(server.poll(), (folder / "log").read_text()[-2_000:])
            self.s3("PUT", "")
            self.s3("PUT", "/probe", b"ready")
            return self.s3("GET", "/probe") == b"ready"

        wait_until(is_ready, "SeaweedFS stores objects")

    def s3(self, method: str, target: str, body: bytes = b"") -> bytes:
        """Sends a request about the bucket directly to the server, and returns the body of the response."""
        return subprocess.run(
            [
                "curl",
                "-s",
                "--noproxy",
                "*",
                "-X",
                method,
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "-u",
                f"{KEY_ID}:{SECRET}",
                "-H",
                f"x-amz-content-sha256: {hashlib.sha256(body).hexdigest()}",
                "-H",
                "Content-Type: application/octet-stream",
                *(["--data-binary", "@-"] if body else []),
                f"http://127.0.0.1:{self.s3_port}/backups{target}",
            ],
            input=body,
            capture_output=True,
        ).stdout

    def write_credentials(self, key_id: str, secret: str) -> None:
        (self.folder / "credentials").write_text(
            f"[default]\r\naws_access_key_id = {key_id}\r\naws_secret_access_key = {secret}\r\n"
        )
