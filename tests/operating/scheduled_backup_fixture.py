"""The base class of the tests of scheduled backups, in a folder or on an S3 server."""
import json
from typing import Any

from fixtures import BUILD, CliTest, Cluster, wait_until


class ScheduledBackupTest(CliTest):
    """Helpers for tests of scheduled backups. A subclass sets two attributes: `location` says where the backups are,
    and `access` holds the flags for the key and the S3 server, which parleyd and `parley cluster backups` both accept.
    """

    location: object
    access: list[object]

    def schedule(self, cluster: Cluster, *flags: object) -> None:
        cluster.flags = {
            node: [str(word) for word in ("--backup-to", self.location, *self.access, *flags)] for node in (1, 2, 3)
        }

    def backups(self, action: str, *flags: object, code: int = 0) -> str:
        """Runs `parley cluster backups list` or `verify` directly on the repository, without a running node."""
        return self.parley(
            "cluster", "backups", action, self.location, "--data", "no-node", *self.access, *flags, code=code
        )

    def listed(self) -> list[Any]:
        return [json.loads(line) for line in self.backups("list", "--json").splitlines()]

    def back_up_now(self, data: str = "n1") -> Any:
        return json.loads(self.parley("--json", "--timeout", 60, "cluster", "backups", "now", "--data", data))

    def wait_for_first_backup(self, data: str = "n1") -> None:
        def status() -> Any:
            return json.loads(
                self.command(
                    "curl",
                    "-s",
                    "--noproxy",
                    "*",
                    "--unix-socket",
                    f"{data}/admin.sock",
                    "--json",
                    "{}",
                    "http://localhost/parley.v1.OperationsService/GetBackupStatus",
                )
            )

        wait_until(lambda: status().get("backups", {}).get("lastGoodName"), "the first scheduled backup")

    def restore(self, data: str, *flags: object, code: int = 0, access: list[object] | None = None) -> str:
        """Runs `parleyd --restore`, and checks that a failure leaves no data behind."""
        output = self.command(
            BUILD / "parleyd",
            "--data",
            data,
            "--restore",
            self.location,
            *(self.access if access is None else access),
            *flags,
            code=code,
        )
        if code:
            self.assertEqual(list(self.folder.glob(f"{data}/*")), [])
        return output
