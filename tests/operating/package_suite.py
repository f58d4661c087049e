#!/usr/bin/env python3
"""Tests what gets installed: the package's files, the settings, man pages, completions, and notifications to
systemd.
"""
import gzip
import os
import re
import socket
import unittest
from unittest import mock

import yaml
from fixtures import BUILD, ROOT, TIMEOUT_S, ProgramTest, register

# Stubs for zsh's completion system, which would need a terminal.
ZSH_STUBS = '_describe() { print -l -- ${offers%%:*} | grep -e "^$PREFIX" }; _files() {}; f() { source $1 }; '


class Package(ProgramTest):
    def check_programs_use_packaged_cxx_library(self) -> None:
        """Running the programs is not enough, because this machine may have a library that a bare Debian 12 lacks."""
        for program in ("parley", "parleyd"):
            (library,) = re.findall(r"libstdc\+\+\.so\.6 => (\S+)", self.command("ldd", f"root/usr/bin/{program}"))
            self.assertTrue(os.path.samefile(self.folder / library, self.folder / "root/usr/lib/parley/libstdc++.so.6"))

    def test_built_programs_search_only_their_own_folders_for_libraries(self) -> None:
        # An empty entry in this list would stand for the current directory.
        for program in ("parley", "parleyd"):
            (folders,) = re.findall(r"RUNPATH +(\S+)", self.command("objdump", "--private-headers", BUILD / program))
            self.assertEqual(folders.split(":"), ["$ORIGIN/../lib/parley", "$ORIGIN/lib/parley"])

    def test_package_has_its_files_and_its_node_notifies_systemd(self) -> None:
        package = self.build_package()
        self.assertRegex(
            self.command("dpkg-deb", "--field", package, "Depends"), "adduser, ca-certificates, tzdata.*libssl3"
        )
        self.command("dpkg-deb", "--raw-extract", package, "root")
        self.check_programs_use_packaged_cxx_library()
        version = self.command("root/usr/bin/parleyd", "--version").split()[1]
        self.assertEqual(self.command("dpkg-deb", "--field", package, "Version").strip(), version)
        (self.folder / "changelog").write_bytes(
            gzip.decompress((self.folder / "root/usr/share/doc/parley/changelog.gz").read_bytes())
        )
        self.assertEqual(
            self.command("dpkg-parsechangelog", "--file", "changelog", "--show-field", "Version").strip(), version
        )
        for file in (
            "DEBIAN/conffiles",
            "DEBIAN/postinst",
            "etc/parley/parleyd.toml",
            "lib/systemd/system/parleyd.service",
            "usr/share/man/man8/parleyd.8.gz",
            "usr/share/parley/alerts.yml",
            "usr/share/doc/parley/copyright",
            "usr/share/doc/parley/examples/python/bot.py",
            "usr/share/doc/parley/examples/typescript/bot.ts",
        ):
            self.assertTrue((self.folder / "root" / file).is_file(), file)
        for page in (ROOT / "docs").rglob("*.md"):
            self.assertTrue((self.folder / "root/usr/share/doc/parley" / page.relative_to(ROOT)).is_file(), page)
        notify_socket = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        notify_socket.bind(str(self.folder / "notify"))
        notify_socket.settimeout(TIMEOUT_S)
        cluster = self.cluster(1)
        cluster.build = self.folder / "root/usr/bin"
        cluster.log_file(1).touch()
        log = cluster.log_file(1).stat()
        with mock.patch.dict(
            os.environ, NOTIFY_SOCKET=notify_socket.getsockname(), JOURNAL_STREAM=f"{log.st_dev}:{log.st_ino}"
        ):
            cluster.launch(1)
        self.assertIn(b"READY=1", notify_socket.recv(4_096))
        self.assertIn(b"<title>Parley", cluster.request(1, "GET", "/")[2])
        self.assertIn(b"WATCHDOG=1", notify_socket.recv(4_096))
        notify_socket.close()
        register(cluster)
        cluster.stop()
        self.assertIn("\n<6>stopped\n", cluster.log_file(1).read_text())

    def test_settings_file_lists_every_key_with_its_default(self) -> None:
        def check(text: str, code: int = 0) -> str:
            (self.folder / "settings").write_text(text)
            return self.command(BUILD / "parleyd", "check-config", "--config", "settings", code=code)

        packaged = (ROOT / "packaging/parleyd.toml").read_text()
        known = check("zzzzzzzzzz = 1", 2).split("valid keys are ")[1].splitlines()[0].split(", ")
        self.assertCountEqual(re.findall(r"^#?([a-z0-9-]+) = ", packaged, re.MULTILINE), known)
        defaults = [
            re.sub(r"^#(?=\w)", "", part, flags=re.MULTILINE)
            for part in packaged.split("\n\n")
            if "Default:" not in part
        ]
        self.assertEqual(check("\n".join(defaults)), check(packaged))
        self.assertIn("parley cluster init-tls", check(packaged + 'tls = "none"', 1))

    def test_check_config_warns_of_http_address_when_tls_is_on(self) -> None:
        self.parley("cluster", "init-tls", "tls")
        for scheme in ("http", "https"):
            output = self.command(
                "bash",
                "-c",
                '"$0" "$@" 2>&1',
                BUILD / "parleyd",
                "check-config",
                "--tls",
                "tls",
                "--advertise-http",
                f"{scheme}://localhost",
            )
            self.assertEqual("links will begin with http://" in output, scheme == "http", output)

    def test_check_config_warns_of_unusable_data_folder(self) -> None:
        (self.folder / "file").write_text("")
        (self.folder / "folder").mkdir()
        for path in ("file", "file/below", "folder", "missing"):
            output = self.command("bash", "-c", '"$0" check-config --data "$1" 2>&1', BUILD / "parleyd", path)
            self.assertEqual("is not a folder" in output, path.startswith("file"), output)

    def test_compose_file_gives_each_node_valid_settings(self) -> None:
        services = yaml.safe_load((ROOT / "packaging/compose.yaml").read_text())["services"]
        self.assertEqual(len(services), 5)
        for number, service in enumerate(services.values(), 1):
            output = self.command(
                BUILD / "parleyd", "check-config", *service["entrypoint"][1:], *service["command"].split()
            )
            self.assertIn(f"good: node {number} ", output)

    def test_install_has_man_pages_and_completions(self) -> None:
        self.command("cmake", "--install", BUILD, "--prefix", self.folder)
        for words, page in (
            (["parleyd"], "man8/parleyd.8"),
            (["parley"], "man1/parley.1"),
            (["parley", "bench", "watch"], "man1/parley.1"),
        ):
            text = gzip.decompress((self.folder / f"share/man/{page}.gz").read_bytes()).decode().replace("\\-", "-")
            for flag in re.findall(r"^  (--\S+)", self.command(f"bin/{words[0]}", *words[1:], "--help"), re.MULTILINE):
                self.assertIn("\\fB\\&" + flag, text)
        for line, offered in {
            "parley clu": ["cluster"],
            "parley --profile bench cluster re": ["remove", "replace"],
            "parley cluster backup --veri": ["--verify"],
            "parley inbox --js": ["--json"],
            "parley admin hook inc": ["incoming"],
            "parley admin hook outgoing --ment": ["--mentions-only"],
            "parleyd --rest": ["--restore", "--restore-name"],
            "parleyd check": ["check-config"],
        }.items():
            program, *_, last = words = line.split()
            scripts = {
                "bash": f"source share/bash-completion/completions/{program}; "
                f"COMP_WORDS=({line}) COMP_CWORD={len(words) - 1}; "
                f"_{program} {program} {last}; printf '%s\\n' ${{COMPREPLY[@]}}",
                "zsh": f"{ZSH_STUBS} words=({line}) CURRENT={len(words)} PREFIX={last}; "
                f"f share/zsh/vendor-completions/_{program}",
                "fish": f"source share/fish/vendor_completions.d/{program}.fish; complete -C '{line}' | cut -f1",
            }
            for shell, script in scripts.items():
                self.assertEqual(self.command(shell, "-c", script).split(), offered, f"{shell}: {line}")


if __name__ == "__main__":
    unittest.main()
