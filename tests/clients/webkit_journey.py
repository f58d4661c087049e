#!/usr/bin/python3
"""One journey through the web app in WebKit, Safari's engine: register, answer in a thread, chat, share a file, and
fail over.

Usage: xvfb-run -a webkit_journey.py BUILD

BUILD is the folder with parleyd. A screenshot of the chat is saved as BUILD/webkit.png.
WebKit runs automated sessions as private windows, in which IndexedDB stores no Blobs. Sharing a file therefore tests
the fallback in which the web app keeps the message in memory.
"""
import os
import sys
import tempfile
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.remote_connection import RemoteConnection
from selenium.webdriver.support.wait import WebDriverWait

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from local_cluster import Cluster, free_port, wait_until  # noqa: E402

PASSWORD = "correct horse battery"
WAIT_TIMEOUT_S = 60
NOTES = "Notes from WebKit"


class Journey:
    def __init__(self, browser, cluster):
        self.browser = browser
        self.cluster = cluster
        self.wait = WebDriverWait(browser, WAIT_TIMEOUT_S, 0.1, [StaleElementReferenceException])
        self.first_node = wait_until(cluster.leader, "a leader")  # This node serves the web app, and is killed later.
        self.survivor = self.first_node % 3 + 1
        self.bob = cluster.call("AccountService/CreateAccount", name="bob", password=PASSWORD)["token"]

    def find(self, selector):
        return self.wait.until(lambda browser: browser.find_element(By.CSS_SELECTOR, selector), selector)

    def click_when_found(self, xpath):
        self.wait.until(lambda browser: browser.find_element(By.XPATH, xpath).click() is None, xpath)

    def expect_text(self, selector, text):
        self.wait.until(
            lambda browser: text in browser.find_element(By.CSS_SELECTOR, selector).get_property("innerText"),
            f"{selector} shows {text}",
        )

    def send(self, text):
        self.find(".composer textarea").send_keys(text + Keys.ENTER)

    def expect_sent(self, count):
        sent = "[data-mark='committed'], [data-mark='read']"
        self.wait.until(
            lambda browser: len(browser.find_elements(By.CSS_SELECTOR, sent)) == count, f"{count} messages are sent"
        )

    def register(self):
        self.browser.get(f"http://127.0.0.1:{self.cluster.http[self.first_node]}/")
        self.click_when_found("//button[.='Create an account']")
        self.expect_text("h1", "Create an account")
        self.find("input[name=username]").send_keys("ann")
        self.find("input[name=password]").send_keys(PASSWORD + Keys.ENTER)
        self.find("nav")

    def answer_mention_in_thread(self):
        def as_bob(method, **fields):
            return self.cluster.call(method, self.bob, self.survivor, **fields)

        room = as_bob("RoomService/CreateRoom", name="plans")["roomId"]
        ann = as_bob("AccountService/GetAccount", name="ann")["account"]["id"]
        as_bob("RoomService/ChangeMembers", roomId=room, change="MEMBER_CHANGE_ADD", accountIds=[ann])
        thread = as_bob("MessageService/SendMessage", roomId=room, body="When do we ship?")["position"]
        as_bob("MessageService/SendMessage", roomId=room, threadId=thread, body="@ann, is **Friday** possible?")
        self.click_when_found("//button[contains(@class, 'activity-item') and contains(., 'Mention')]")
        self.expect_text(".thread-panel", "is Friday possible?")
        self.find(".thread-panel .composer textarea").send_keys("It is" + Keys.ENTER)
        wait_until(
            lambda: as_bob("MessageService/ListMessages", threadId=thread)["messages"][-1]["body"] == "It is",
            "the answer is in the thread",
        )
        self.find(".thread-close").click()

    def chat(self):
        self.cluster.call("MessageService/SendMessage", self.bob, self.survivor, recipient="ann", body="Hello, Ann")
        self.click_when_found("//nav//a[contains(@href, 'bob')]")
        self.expect_text("[role=log]", "Hello, Ann")
        self.send("Hello, Bob")
        self.expect_sent(1)

    def send_file(self):
        notes = self.cluster.folder / "notes.txt"
        notes.write_text(NOTES)
        self.find(".composer input[type=file]").send_keys(str(notes))
        self.expect_text(".tray", "notes")
        self.send("My notes")
        self.expect_sent(2)

    def open_file(self):
        chat = self.browser.current_window_handle
        self.find("[role=log] .file-open").click()
        self.browser.switch_to.window(
            self.wait.until(lambda browser: set(browser.window_handles) - {chat}, "a new tab").pop()
        )
        self.expect_text("body", NOTES)
        self.browser.close()
        self.browser.switch_to.window(chat)

    def open_file_with_expired_link(self):
        """Opens the file while the browser's clock jumps an hour ahead at the moment of the click. The web app then
        considers the file's link expired, and has had no chance to fetch a new link beforehand.

        The node would still accept the old link. The test therefore also checks that the web app opened an empty tab
        by script, which it does only in order to load a newly fetched link there.
        """
        self.browser.execute_script(
            """
            const open = window.open.bind(window);
            window.tabsOpenedByScript = 0;
            window.open = (...parameters) => { ++window.tabsOpenedByScript; return open(...parameters); };
            const now = Date.now;
            addEventListener('click', () => {
              Date.now = () => now() + 3_600_000;
              setTimeout(() => { Date.now = now; });
            }, { capture: true, once: true });"""
        )
        self.open_file()
        assert self.browser.execute_script("return window.tabsOpenedByScript") == 1, "the web app used the expired link"

    def fail_over(self):
        wait_until(
            lambda: self.browser.execute_script("return JSON.parse(localStorage['parley.nodes'] ?? '[]').length") == 3,
            "the web app knows all nodes",
        )
        killed = self.cluster.running.pop(self.first_node)
        killed.kill()
        killed.wait()
        self.send("Still here")
        self.expect_sent(3)
        self.cluster.call("MessageService/SendMessage", self.bob, self.survivor, recipient="ann", body="So am I")
        self.expect_text("[role=log]", "So am I")

    def take_screenshot(self):
        """This step comes before any file is opened: the driver can hang on a screenshot once a second tab has
        existed.
        """
        self.browser.save_screenshot(str(self.cluster.build / "webkit.png"))

    def check_what_bob_received(self):
        messages = list(
            self.cluster.pages("MessageService/ListMessages", "messages", self.bob, self.survivor, peer="ann")
        )
        bodies = [message["body"] for message in messages]
        assert bodies == ["Hello, Ann", "Hello, Bob", "My notes", "Still here", "So am I"], bodies
        file = messages[2]["details"]["files"][0]["id"]
        content = self.cluster.request(
            self.survivor, "GET", f"/files/{file}", None, {"Authorization": f"Bearer {self.bob}"}
        )[2]
        assert content == NOTES.encode(), content

    def run(self):
        for step in (
            self.register,
            self.answer_mention_in_thread,
            self.chat,
            self.send_file,
            self.fail_over,
            self.take_screenshot,
            self.open_file,
            self.open_file_with_expired_link,
            self.check_what_bob_received,
        ):
            step()
            print("ok", step.__name__, flush=True)


def main():
    build = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, Cluster(build, folder, 3) as cluster:
        cluster.start()
        # Run WebKit without a GPU or an accessibility bus, and make it report the network as online on any machine.
        os.environ.update(
            HOME=folder, WEBKIT_DISABLE_COMPOSITING_MODE="1", NO_AT_BRIDGE="1", GIO_USE_NETWORK_MONITOR="base"
        )
        RemoteConnection.set_timeout(WAIT_TIMEOUT_S)
        with webdriver.WebKitGTK(port=free_port(), service_log_path=build / "webkit.log") as browser:
            try:
                Journey(browser, cluster).run()
            except Exception as failure:
                failure.add_note("The page shows:\n" + browser.execute_script("return document.body.innerText"))
                raise


if __name__ == "__main__":
    main()
