"""Tests activity, threads, default rooms and invitations with rooms on real nodes, while leaders are killed."""
import asyncio
import select
import socket
import unittest
from typing import Any

from activity_workload import ActivityWorkload
from fixtures import PASSWORD, ProgramTest, register, request_id, retry_while_unavailable, wait_until, write
from room_workload import post


class Activity(ProgramTest):
    def test_counts_equal_the_model_while_leaders_are_killed(self) -> None:
        workload = ActivityWorkload(self.cluster(3), users=12, rooms=4, seed=1)
        asyncio.run(workload.run(seconds=3, kill_every_s=1, pause_s=0.05))
        workload.check()
        # Prove that `workload.check` can fail: send a message that is not recorded in the workload's journal.
        room, (owner, *_) = next(iter(workload.members.items()))
        write(workload.cluster, "MessageService/SendMessage", owner.token, roomId=room, body="@all")
        self.assertRaisesRegex(AssertionError, "has other items", workload.check)

    def test_new_accounts_join_default_and_invitation_rooms_once_although_the_leader_dies(self) -> None:
        nodes = self.cluster(3)
        nodes.start()

        def read(method: str, token: str = "", **fields: Any) -> Any:
            return retry_while_unavailable(lambda: nodes.call(method, token, **fields))

        def write_and_retry_at_a_new_leader(method: str, token: str, **fields: Any) -> None:
            fields["requestId"] = request_id()
            first = read(method, token, **fields)
            leader = wait_until(nodes.leader, "all follow one leader")
            nodes.kill_node(leader)
            nodes.start_node(leader)
            self.assertEqual(read(method, token, **fields)["position"], first["position"])

        def rooms_of(token: str) -> list[str]:
            return [room["name"] for room in read("RoomService/ListRooms", token, joinedOnly=True)["rooms"]]

        self.assertTrue(read("AccountService/GetRegistration")["noAccounts"])
        admin, bob = register(nodes), register(nodes, "bob")
        general = write(nodes, "RoomService/CreateRoom", admin, name="general")["roomId"]
        plans = write(nodes, "RoomService/CreateRoom", admin, name="plans", byInvitation=True)["roomId"]
        write_and_retry_at_a_new_leader("AdminService/SetChatName", admin, name="Acme")
        write_and_retry_at_a_new_leader("AdminService/SetDefaultRoom", admin, roomId=general)
        wait_until(lambda: rooms_of(bob) == ["general"], "the existing account has joined the default room")
        code = read("AdminService/CreateInvitation", admin, roomIds=[plans])["code"]
        self.assertEqual(read("AccountService/GetLink", code=code)["link"]["rooms"], ["plans"])
        write_and_retry_at_a_new_leader(
            "AccountService/CreateAccount", "", name="cat", password=PASSWORD, invitation=code
        )
        cat = read("AccountService/LogIn", name="cat", password=PASSWORD)["token"]
        wait_until(lambda: rooms_of(cat) == ["general", "plans"], "the invited account has joined both rooms")

        joins = read("MessageService/ListMessages", admin, conversationId=general, includeJoins=True)["joins"]
        self.assertEqual([join["count"] for join in joins], [1, 1])
        registration = read("AccountService/GetRegistration")
        self.assertEqual((registration["noAccounts"], registration["chatName"]), (False, "Acme"))

    def test_typing_reaches_a_watch_at_another_node(self) -> None:
        nodes = self.cluster(3)
        nodes.start()
        ann, bob = register(nodes), register(nodes, "bob")
        conversation = write(nodes, "MessageService/SendMessage", ann, recipient="bob", body="hello")["position"]
        wait_until(
            lambda: retry_while_unavailable(lambda: nodes.call("MessageService/ListMessages", bob, 2))["messages"],
            "node 2 has the conversation",
        )
        watch = self.enterContext(socket.create_connection(("127.0.0.1", nodes.http[2])))
        watch.sendall(post("MessageService/Watch", bob, {"typing": True}))
        received = bytearray()

        # A typing notice may be lost, so the call is repeated, as a client does while its user types.
        def is_typing_seen() -> bool:
            retry_while_unavailable(
                lambda: nodes.call("MessageService/SendTyping", ann, 1, conversationId=conversation)
            )
            received.extend(watch.recv(65_536) if select.select([watch], [], [], 0)[0] else b"")
            return b'"typing"' in received

        wait_until(is_typing_seen, "bob's watch reports that ann is typing")


if __name__ == "__main__":
    unittest.main()
