"""A random workload with mentions, replies and threads, while leaders are killed.

At the end, the acknowledged writes are given to an independent model, and every user's counts and activity items are
compared with the model's.
"""
import itertools
from collections import defaultdict
from collections.abc import Callable
from typing import Any

from activity_model import ActivityModel, Item, Message
from fixtures import Cluster
from room_workload import RoomWorkload, User

ACTION_WEIGHTS = {
    "send": 8,
    "edit": 2,
    "retract": 1,
    "read_room": 3,
    "read_item": 3,
    "mark_unread": 1,
    "follow": 2,
    "read_thread": 2,
}
MAX_PARTICIPANTS = 5

ThreadSummary = tuple[int, int, list[int]]  # The number of replies, the id of the newest reply, and the participants.


def listed_summary(thread: dict[str, Any]) -> ThreadSummary:
    return (
        thread.get("replyCount", 0),
        int(thread.get("lastReplyId", 0)),
        [int(account_id) for account_id in thread.get("participantIds", [])],
    )


def expected_summary(replies: list[Message]) -> ThreadSummary:
    senders = list(dict.fromkeys(int(reply.sender) for reply in replies))
    return len(replies), replies[-1].id if replies else 0, senders[:MAX_PARTICIPANTS]


class ActivityWorkload(RoomWorkload):
    def __init__(self, cluster: Cluster, users: int, rooms: int, seed: int) -> None:
        super().__init__(cluster, users, rooms, seed)
        # The acknowledged writes. Each has its position, the model's method for that write, and the method's other
        # arguments. (The position is the method's first argument.)
        self.journal: list[tuple[int, Callable[..., None], tuple[Any, ...]]] = []
        self.recent: dict[str, list[int]] = defaultdict(list)  # By room: the ids of its messages.
        self.thread_of: dict[int, int] = {}  # By message: the id of the thread that the message is in, or can start.
        self.own: dict[User, list[tuple[int, str]]] = defaultdict(list)  # The messages that each user can still change.

    async def perform(
        self, user: User, method: str, fields: dict[str, Any], in_model: Callable[..., None], *arguments: Any
    ) -> int:
        position = await self.write(user, method, **fields)
        self.journal.append((position, in_model, (user.id, *arguments)))
        return position

    def random_text(self, user: User, room: str) -> tuple[str, frozenset[int]]:
        """Returns a text, and the ids of the other members that it mentions. The text also has a name inside a code
        span, and may name `user` or a non-member. None of these counts as a mention."""
        named = self.random.sample(self.members[room], self.random.randrange(3)) + [self.random.choice(self.users)]
        text = (
            "/".join(f"@{member.name}" for member in named) + f", see `@{self.random.choice(self.members[room]).name}`"
        )
        return text, frozenset(member.id for member in named if member is not user and room in member.read_positions)

    async def send(self, user: User, room: str) -> None:
        body, mentioned = self.random_text(user, room)
        says_all = self.random.random() < 0.2
        recent = self.recent[room][-20:]
        quoted = self.random.choice(recent) if recent and self.random.random() < 0.2 else 0
        parent = self.random.choice(recent) if recent and self.random.random() < 0.5 else 0
        also_to_room = bool(parent) and self.random.random() < 0.2
        fields = {
            "roomId": room,
            "body": body + " @all" * says_all,
            "replyTo": quoted,
            "threadId": parent,
            "alsoToRoom": also_to_room,
        }
        is_owner = user is self.members[room][0]
        thread = self.thread_of.get(parent, 0)
        message = await self.perform(
            user,
            "MessageService/SendMessage",
            fields,
            ActivityModel.send,
            room,
            mentioned,
            says_all and is_owner,
            quoted,
            thread,
            also_to_room,
        )
        self.thread_of[message] = thread or message
        self.recent[room].append(message)
        self.own[user].append((message, room))

    async def change_own_message(self, user: User, action: str) -> None:
        message, room = self.own[user].pop()
        if action == "retract":
            await self.perform(
                user, "MessageService/RetractMessage", {"messageId": message}, ActivityModel.retract, message
            )
        else:
            body, mentioned = self.random_text(user, room)
            await self.perform(
                user,
                "MessageService/EditMessage",
                {"messageId": message, "body": f"edited: {body}"},
                ActivityModel.edit,
                message,
                mentioned,
            )

    async def do_random_action(self, user: User) -> None:
        action = self.random.choices(list(ACTION_WEIGHTS), list(ACTION_WEIGHTS.values()))[0]
        room = self.random.choice(list(user.read_positions))
        if action in ("edit", "retract") and self.own[user]:
            return await self.change_own_message(user, action)
        if action in ("send", "edit", "retract") or not self.recent[room]:
            return await self.send(user, room)
        message = self.random.choice(self.recent[room][-20:])
        thread, remove = self.thread_of[message], self.random.random() < 0.5
        calls: dict[str, tuple[Any, ...]] = {
            "read_room": (
                "RoomService/MarkRoomRead",
                {"roomId": room, "upTo": message},
                ActivityModel.mark_room_read,
                room,
                message,
            ),
            "read_item": (
                "ActivityService/MarkActivityRead",
                {"messageIds": [message]},
                ActivityModel.mark_item_read,
                message,
            ),
            "mark_unread": ("ActivityService/MarkUnread", {"messageId": message}, ActivityModel.mark_unread, message),
            "follow": (
                "ActivityService/FollowThread",
                {"threadId": thread, "remove": remove},
                ActivityModel.follow,
                thread,
                remove,
            ),
            "read_thread": (
                "ActivityService/MarkThreadRead",
                {"threadId": thread, "upTo": message},
                ActivityModel.mark_thread_read,
                thread,
                message,
            ),
        }
        await self.perform(user, *calls[action])

    def check_room_counts(self, model: ActivityModel, user: User, hide: bool) -> None:
        listed = {
            room["id"]: (room["seat"]["unreadCount"], room["seat"]["mentionCount"], room["seat"]["activityCount"])
            for room in self.cluster.pages(
                "RoomService/ListRooms", "rooms", user.token, user.node, joinedOnly=True, hideThreadReplies=hide
            )
        }
        expected = {room: model.room_counts(user.id, room, hide) for room in user.read_positions}
        assert (
            listed == expected
        ), f"{user.name} has other counts with hideThreadReplies={hide}: {listed}, expected {expected}"

    def check_items(self, model: ActivityModel, user: User) -> int:
        """Compares one user's activity items with the model's, and returns their number."""
        listed = sorted(
            Item(
                int(item["message"]["id"]),
                item["kind"].removeprefix("ACTIVITY_KIND_"),
                item["unread"],
                item["unreadReplies"],
            )
            for item in self.cluster.pages("ActivityService/ListActivity", "items", user.token, user.node)
        )
        expected = sorted(item for room in user.read_positions for item in model.items(user.id, room))
        assert (
            listed == expected
        ), f"{user.name} has other items: extra {set(listed) - set(expected)}, missing {set(expected) - set(listed)}"
        total = self.cluster.call("ActivityService/ListActivity", user.token, user.node, pageSize=1)["unreadCount"]
        assert total == sum(item.is_unread for item in expected), f"{user.name} has another total: {total}"
        return len(listed)

    def check(self) -> str:
        """Compares every user's counts and activity items, and every thread's summary, with the model. Returns a line
        that describes the run.
        """
        model = ActivityModel({room: [member.id for member in members] for room, members in self.members.items()})
        for position, in_model, arguments in sorted(self.journal, key=lambda write: write[0]):
            in_model(model, position, *arguments)
        items = sum(self.check_items(model, user) for user in self.users)
        for user, hide in itertools.product(self.users, (False, True)):
            self.check_room_counts(model, user, hide)
        for room in self.members:
            listed = [
                (int(message["id"]), listed_summary(message["details"].get("thread", {})))
                for message in self.list_messages(room)
            ]
            assert listed == [
                (message.id, expected_summary(model.replies[message.id])) for message in model.by_room[room]
            ], f"room {room} has other messages or threads"
        return (
            f"{len(self.journal):,} writes, {sum(map(bool, model.replies.values())):,} threads, "
            f"{items:,} activity items, "
            f"{self.kills} leaders killed: every count and item equals the model's"
        )
