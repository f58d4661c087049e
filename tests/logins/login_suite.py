"""Tests second factors, device logins and single sign-on on real nodes, through the API and the CLI."""
import base64
import re
import shlex
import signal
import socket
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixtures import BUILD, PASSWORD, TIMEOUT_S, Refused, register, retry_while_unavailable, wait_until
from integration_fixture import IntegrationTest
from lenient_provider import CLIENT_SECRET, LenientProvider
from purging import SkippingClock

RECOVERY_CODE = r"\w{4}(?:-\w{4}){5}"


class LoginTest(IntegrationTest):
    def totp(self, secret, seconds_ahead=0):
        return self.command(
            "oathtool", "--totp", "--base32", f"--now=@{time.time_ns() // 10**9 + seconds_ahead}", secret
        ).strip()

    def enroll(self, token):
        """Sets up an authenticator app, and returns its secret and the recovery codes."""
        offer = self.call("LoginService/BeginEnrollment", token)
        request = {"enrollment": offer["enrollment"], "code": self.totp(offer["totpSecret"])}
        added = self.call("LoginService/AddSecondFactor", token, **request)
        self.assertEqual(self.call("LoginService/AddSecondFactor", token, **request), added, "a retry")
        return offer["totpSecret"], added["recoveryCodes"]

    def ticket(self, name="ann"):
        return self.call("AccountService/LogIn", name=name, password=PASSWORD, supportsSecondFactor=True)["pending"][
            "ticket"
        ]

    def assert_refused(self, words, method, token="", **fields):
        with self.assertRaisesRegex(Refused, words):
            self.call(method, token, **fields)

    def log_in_with_code(self, name, typed, code=0):
        return self.command(
            BUILD / "parley",
            "--password-stdin",
            "--timeout",
            60,
            "login",
            name,
            code=code,
            stdin=f"{PASSWORD}\n{typed}\r\n",
        )

    def start_cli(self, *arguments, stdin="", stdout=None, until):
        """Starts the CLI, and waits until its output matches `until`. Returns the process and the pattern's group."""
        output = self.folder / "output"
        with output.open("w") as file:
            process = self.enterContext(
                subprocess.Popen(
                    [BUILD / "parley", "--password-stdin", "--timeout", "60", *arguments],
                    text=True,
                    env={"XDG_CONFIG_HOME": str(self.folder)},
                    stdin=subprocess.PIPE,
                    stdout=stdout or file,
                    stderr=file,
                )
            )
        self.addCleanup(process.kill)
        process.stdin.write(stdin)
        process.stdin.flush()
        return (
            process,
            wait_until(lambda: re.search(until, output.read_text(errors="replace")), "the CLI's instructions")[1],
        )

    def finish_cli(self, process, stdin="", code=0):
        process.communicate(stdin, TIMEOUT_S)
        output = (self.folder / "output").read_text()
        self.assertEqual(process.returncode, code, output)
        return output

    def set_up_provider(self):
        self.provider = LenientProvider(self.folder, self.receiver_pem)
        self.addCleanup(self.provider.stop)
        (self.folder / "secret").write_text(f"\ufeff{CLIENT_SECRET}\r\n")
        self.cli(
            "admin",
            "sso",
            "set",
            "--issuer",
            self.provider.issuer,
            "--client-id",
            "parley",
            "--client-secret-file",
            "secret",
        )

    def warnings_of(self, *arguments):
        """Runs a command that must succeed, and returns its standard error."""
        done = self.run_program(BUILD / "parley", "--timeout", 60, *arguments)
        self.checked_output(done, 0)
        return done.stderr

    def callback(self, token="", **claims):
        """Begins a login, or the linking of the account with `token`. Returns the request for FinishSso."""
        begun = self.call(
            "LoginService/BeginSso", token, redirectUri="https://chat.example.org/", linkAccount=bool(token)
        )
        return self.provider.authorize(begun["url"], **claims) | {"attempt": begun["attempt"]}

    def sso_name(self, **claims):
        return self.call("LoginService/FinishSso", **self.callback(**claims))["session"]["account"]["name"]


class SecondFactors(LoginTest):
    def test_a_code_is_accepted_once_across_all_nodes(self):
        self.start_chat(3)
        secret, recovery_codes = self.enroll(self.ann)
        self.assert_refused("needs a second factor", "AccountService/LogIn", name="ann", password=PASSWORD)
        tickets = {node: self.ticket() for node in self.nodes.ids}
        self.assert_refused("ended", "LoginService/GetLoginMethods", tickets[1])
        self.assert_refused("Start again", "LoginService/BeginEnrollment", ticket=tickets[1])
        code = self.totp(secret, 30)

        def complete(node):
            try:
                return retry_while_unavailable(
                    lambda: self.nodes.call("LoginService/CompleteLogin", "", node, ticket=tickets[node], code=code)
                )
            except Refused as error:
                self.assertIn("code was already used", str(error))
                return None

        with ThreadPoolExecutor() as pool:
            winners = [(node, result) for node, result in zip(tickets, pool.map(complete, tickets)) if result]
        self.assertEqual(len(winners), 1)

        self.kill_leader()
        node, result = winners[0]
        retry = self.call("LoginService/CompleteLogin", ticket=tickets[node], code=code)
        self.assertEqual(retry["session"]["token"], result["session"]["token"])
        self.assertIn("already used", self.log_in_with_code("ann", f"{code[:3]} {code[3:]}", code=1))
        self.assertIn("on the line after the password", self.cli("login", "ann", code=2))
        self.assertIn("logged in as ann", self.log_in_with_code("ann", recovery_codes[0].upper()))
        self.assertIn("an unused recovery code", self.log_in_with_code("ann", recovery_codes[0], code=1))
        self.assertEqual(self.cli_rows("second-factor", "list")[0]["recoveryCodesLeft"], 9)
        for stored in (base64.b32decode(secret), secret.encode(), recovery_codes[1].encode()):
            self.assertFalse(self.data_folders_contain(stored))

    def test_a_retry_succeeds_although_the_authenticator_code_has_expired(self):
        clock = self.enterContext(SkippingClock(BUILD))
        self.start_chat(1)
        offer = self.call("LoginService/BeginEnrollment", self.ann)
        request = {"enrollment": offer["enrollment"], "code": self.totp(offer["totpSecret"])}
        self.assert_refused(
            "code is wrong.*new entry", "LoginService/AddSecondFactor", self.ann, **request | {"code": "1"}
        )
        added = self.call("LoginService/AddSecondFactor", self.ann, **request)
        clock.advance(self.nodes, hours=65 / 3600)
        self.assertEqual(self.call("LoginService/AddSecondFactor", self.ann, **request), added)

    def test_a_retry_gets_the_recovery_codes_for_two_minutes_although_its_credentials_have_expired(self):
        clock = self.enterContext(SkippingClock(BUILD))
        self.start_chat(1)
        bob, cyd, _ = (register(self.nodes, name) for name in ("bob", "cyd", "dee"))
        self.cli("admin", "login-policy", "--second-factor", "required")
        callers = [{"token": self.ann}, {"token": bob}, {"ticket": self.ticket("dee")}, {"token": cyd}]
        offers = [self.call("LoginService/BeginEnrollment", **caller) for caller in callers]
        clock.advance(self.nodes, hours=14 / 60)
        *requests, never_sent = (
            caller | {"enrollment": offer["enrollment"], "code": self.totp(offer["totpSecret"])}
            for caller, offer in zip(callers, offers)
        )
        add = "LoginService/AddSecondFactor"
        responses = [self.call(add, **request) for request in requests]
        self.call("AccountService/LogOut", bob)

        # Advance the clock until the TOTP codes, the enrollments and the recent logins have all expired.
        clock.advance(self.nodes, hours=65 / 3600)
        self.assertEqual([self.call(add, **request) for request in requests], responses)
        self.assert_refused("(?i)log in again", add, **never_sent)
        self.assert_refused("(?i)log in again", add, **requests[0] | {"token": cyd})
        self.assert_refused("Start again", add, **requests[2] | {"ticket": self.ticket("cyd")})
        self.assert_refused("(?i)log in again", add, **requests[2] | {"ticket": "", "token": cyd})

        clock.advance(self.nodes, hours=1 / 60)
        for request, refusal in zip(requests, ("(?i)log in again", "ended", "Start again")):
            self.assert_refused(refusal, add, **request)

    def test_the_cli_sets_up_a_required_factor_and_the_operator_resets_it(self):
        self.start_chat(1)
        bob = register(self.nodes, "bob")
        self.cli("admin", "login-policy", "--second-factor", "required", "--max-session-hours", 12)
        self.assertRegex(self.cli("admin", "login-policy"), r"required\n.* 12\n.* on")
        self.assertTrue(self.call("LoginService/GetLoginMethods", bob)["mustAddFactor"])
        offer = self.call("LoginService/BeginEnrollment", self.ann)
        self.assert_refused(
            "Start again",
            "LoginService/AddSecondFactor",
            bob,
            enrollment=offer["enrollment"],
            code=self.totp(offer["totpSecret"]),
        )
        self.assert_refused(
            "1,024 bytes",
            "LoginService/AddSecondFactor",
            self.ann,
            enrollment=offer["enrollment"],
            passkey={"origin": "https:/" + "a" * 1017},
        )

        self.assertIn("delete the new entry from the app", self.log_in_with_code("bob", "12345", code=1))
        process, secret = self.start_cli("login", "bob", stdin=PASSWORD + "\n", until=r"use key (\w+)\n")
        self.assertEqual(len(re.findall(RECOVERY_CODE, self.finish_cli(process, self.totp(secret) + "\n"))), 10)
        self.assertEqual(len(self.call("AccountService/ListSessions", self.ann)["sessions"]), 1, "the replaced session")
        self.assertIn("logged in as bob", self.log_in_with_code("bob", self.totp(secret, 30)))
        self.assertEqual(len(re.findall(RECOVERY_CODE, self.cli("second-factor", "new-recovery-codes"))), 10)
        app = self.cli_rows("second-factor", "list")[0]["factors"][0]["id"]
        self.assertIn("Add another one", self.cli("second-factor", "remove", app, code=1))

        self.cli("admin", "reset-second-factor", "bob", "--data", "n1")
        self.assertIn("ended", self.cli("second-factor", "list", code=1))
        self.assertRegex(
            self.cli("admin", "audit", "--admins", "--data", "n1"), r"\(operator\) +reset second factors: bob"
        )

        # Recovery codes are shown only once, so they are lost if the CLI cannot print them. The CLI must then fail and
        # tell the user.
        self.cli("register", "cyd")
        with open("/dev/full", "w") as full:
            process, secret = self.start_cli("second-factor", "add", stdout=full, until=r"use key (\w+)\n")
            self.assertIn(
                "run parley second-factor new-recovery-codes",
                self.finish_cli(process, self.totp(secret) + "\n", code=2),
            )
            process, _ = self.start_cli("second-factor", "new-recovery-codes", stdout=full, until="(cannot write)")
            self.assertIn("old recovery codes no longer work", self.finish_cli(process, code=2))

    def test_the_cli_mentions_recovery_codes_if_the_outcome_of_adding_a_factor_is_unknown(self):
        self.start_chat(1)
        process, secret = self.start_cli("second-factor", "add", until=r"use key (\w+)\n")
        self.nodes.running[1].send_signal(signal.SIGSTOP)
        self.addCleanup(self.nodes.running[1].send_signal, signal.SIGCONT)
        process.stdin.write(self.totp(secret) + "\n")
        process.stdin.flush()
        wait_until(lambda: b"outcome unknown" in (self.folder / "output").read_bytes(), "the CLI retries")
        process.send_signal(signal.SIGINT)
        self.assertIn("run parley second-factor new-recovery-codes", self.finish_cli(process, code=4))

    def test_the_cli_logs_in_with_a_code_that_another_session_approves(self):
        self.start_chat(1)
        bob = register(self.nodes, "bob")
        process, code = self.start_cli("login", "--browser", until=r"https://\S+/#/device .* code: (\S+)\n")
        mistyped = ("1" if code[0] == "0" else "0") + code[1:]
        self.assert_refused("mistyped", "LoginService/ApproveDeviceLogin", bob, userCode=mistyped)
        self.write("LoginService/ApproveDeviceLogin", bob, userCode=code.lower().replace("-", " ").replace("0", "o"))
        self.assertIn("logged in as bob", self.finish_cli(process))
        self.assertEqual(self.cli("second-factor", "list"), "you have no second factor")
        self.assertEqual(len(self.call("AccountService/ListSessions", self.ann)["sessions"]), 2, "the replaced session")


class SingleSignOn(LoginTest):
    def test_an_attempt_works_once_and_only_for_the_client_that_began_it(self):
        self.start_chat(1)
        self.set_up_provider()
        callback = self.callback(sub="1", preferred_username="Cy.Young@example.org")
        for change in ({"state": "other"}, {"attempt": callback["attempt"][4:]}):
            self.assert_refused("Start again", "LoginService/FinishSso", **callback | change)
        self.assertEqual(self.call("LoginService/FinishSso", **callback)["session"]["account"]["name"], "cy.young")
        self.assert_refused("already used", "LoginService/FinishSso", **callback)

        choice = self.call("LoginService/FinishSso", **self.callback(sub="2", preferred_username="ann"))
        self.assertEqual(choice["takenName"], "ann")
        other_ann = self.call("LoginService/FinishSso", attempt=choice["attempt"], name="ann2")["session"]["token"]
        self.assert_refused("already used", "LoginService/FinishSso", attempt=choice["attempt"], name="ann3")

        linking = self.callback(self.ann, sub="3")
        self.assert_refused("Start again", "LoginService/FinishSso", other_ann, **linking)
        self.call("LoginService/FinishSso", self.ann, **linking)
        self.assertEqual(self.sso_name(sub="3"), "ann")

    def test_an_admin_sets_rules_and_turns_passwords_off(self):
        self.start_chat(1)
        register(self.nodes, "bob")
        self.set_up_provider()
        self.assertIn(
            "--admit must be empty or CLAIM=VALUE", self.cli("admin", "sso", "set", "--admit", "staff", code=1)
        )
        self.assertIn(
            "for each address",
            self.cli("admin", "sso", "set", "--admit", "groups = cn=staff", "--admins", "realm.roles=boss"),
        )
        (self.folder / "empty").write_text("\n")
        self.assertIn(
            "is empty, so no client secret", self.warnings_of("admin", "sso", "set", "--client-secret-file", "empty")
        )
        self.assertEqual(self.warnings_of("admin", "sso", "set", "--client-secret-file", "secret"), "")

        # The options that `sso off` prints must bring the deleted settings back.
        settings = self.cli("admin", "sso", "show")
        notice, *_, options = self.cli("admin", "sso", "off").splitlines()
        self.assertIn("settings were deleted", notice)
        self.cli("admin", "sso", "set", *shlex.split(options.replace("FILE", "secret")))
        self.assertEqual(self.cli("admin", "sso", "show"), settings)
        self.assertRegex(self.cli("admin", "sso", "show"), "client secret +stored")
        self.assertFalse(self.data_folders_contain(CLIENT_SECRET.encode()))
        self.assertIn(
            "such as bob", self.cli("admin", "login-policy", "--passwords", "off", "--emergency-admin", "ann", code=2)
        )
        self.cli("admin", "sso", "link", "bob", "1")
        self.assert_refused("not allowed", "LoginService/FinishSso", **self.callback(sub="1", groups=["guests"]))
        self.assertEqual(self.sso_name(sub="1", groups=["cn=staff"], realm={"roles": ["boss"]}), "bob")
        self.assertRegex(self.cli("admin", "people"), r"bob +admin .*single sign-on")

        # Account names ignore case, so the lockout check must recognize "Ann" as the unlinked account ann.
        self.cli("admin", "login-policy", "--passwords", "off", "--emergency-admin", "Ann")
        self.assertIn("login --browser", self.cli("login", "bob", code=1))
        self.assertIn(
            "(--client-secret-file) must be entered again",
            self.cli("admin", "sso", "set", "--client-id", "another", code=1),
        )
        other = LenientProvider(self.folder, self.receiver_pem)
        self.addCleanup(other.stop)
        set_issuer = ("admin", "sso", "set", "--client-secret-file", "secret", "--issuer")
        self.assertRegex(
            self.warnings_of(*set_issuer, other.issuer), f"only ann can log in.*--issuer {self.provider.issuer}"
        )
        self.assertNotIn("single sign-on", self.cli("admin", "people"))
        self.cli(*set_issuer, self.provider.issuer)
        self.assertRegex(self.cli("admin", "people"), r"bob +admin .*single sign-on")
        with socket.create_server(("127.0.0.1", 0)) as silent:
            issuer = f"https://127.0.0.1:{silent.getsockname()[1]}"
            self.assertIn(
                "provider",
                self.cli("admin", "sso", "set", "--issuer", issuer, "--client-secret-file", "secret", code=1),
            )
        self.provider.stop()
        self.assertIn("logged in as ann", self.cli("login", "ann"))

    def test_after_a_restore_without_the_keys_people_can_still_get_in(self):
        self.start_chat(1)
        self.set_up_provider()
        self.assertEqual(self.sso_name(sub="1", name="Cy"), "cy")
        secret, recovery_codes = self.enroll(self.ann)
        self.cli("cluster", "backup", "file", "--data", "n1")
        self.nodes = self.sending_cluster(1, name="new")
        self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "file")
        self.nodes.start()
        self.assertIn("session", self.call("LoginService/CompleteLogin", ticket=self.ticket(), code=recovery_codes[0]))

        confirm = ("cluster", "confirm-restore", "--data", "new/n1")
        self.assertRegex(self.warnings_of(*confirm), "has replaced them.*sso set --client-secret-file")
        self.assertEqual(self.warnings_of(*confirm), "")
        self.assert_refused(
            "Use a recovery code", "LoginService/CompleteLogin", ticket=self.ticket(), code=self.totp(secret)
        )
        self.assert_refused("client secret again", "LoginService/BeginSso", redirectUri="https://chat.example.org/")
        self.cli("admin", "sso", "set", "--client-secret-file", "secret", "--data", "new/n1")
        self.assertEqual(self.sso_name(sub="1"), "cy")


if __name__ == "__main__":
    unittest.main()
