"""A model of unread counts, mentions, threads and activity items, written from the description in api.proto.

The model shares no code with the server. It takes the acknowledged writes in the order of their log positions, and
computes each count from whole lists. Room memberships do not change, and no limit on the number of items is reached.
"""
import dataclasses
from collections import defaultdict

UNREAD_WINDOW = 1_000
MAX_UNREAD_REPLIES = 100


@dataclasses.dataclass(eq=False)
class Message:
    id: int
    room: str
    sender: int
    mentioned: frozenset[int]
    mentions_all: bool
    quoted_author: int | None
    thread: int  # The id of the thread's first message, or 0.
    is_thread_only: bool
    is_retracted: bool = False

    def kind_for(self, user: int) -> str | None:
        """Returns the kind of activity item that the message creates for the user, if any."""
        if self.is_retracted or user == self.sender:
            return None
        reasons = {"MENTION": user in self.mentioned, "REPLY": user == self.quoted_author, "ALL": self.mentions_all}
        return next((kind for kind, applies in reasons.items() if applies), None)


@dataclasses.dataclass(frozen=True, order=True)
class Item:
    """An activity item, as ListActivity returns it."""

    message: int
    kind: str
    is_unread: bool
    unread_replies: int = 0


class ActivityModel:
    def __init__(self, members: dict[str, list[int]]) -> None:
        self.members = members
        self.messages: dict[int, Message] = {}
        self.by_room: dict[str, list[Message]] = defaultdict(list)
        self.replies: dict[int, list[Message]] = defaultdict(list)
        self.room_read_positions: dict[tuple[int, str], int] = defaultdict(int)
        # By user and thread: the user's read position in a followed thread, or None after the user has unfollowed.
        self.thread_read_positions: dict[int, dict[int, int | None]] = defaultdict(dict)
        # By user and thread: whether the thread's activity item is unread. A thread without an item has no entry.
        self.thread_items: dict[int, dict[int, bool]] = defaultdict(dict)
        # By user: the messages whose items are marked as read.
        self.read_items: dict[int, set[int]] = defaultdict(set)

    # ---- Writes and their helpers. Each write takes the log position and the calling user first.

    def send(
        self,
        position: int,
        user: int,
        room: str,
        mentioned: frozenset[int],
        mentions_all: bool,
        quoted: int,
        thread: int,
        also_to_room: bool,
    ) -> None:
        message = Message(
            position,
            room,
            user,
            mentioned,
            mentions_all,
            self.messages[quoted].sender if quoted else None,
            thread,
            bool(thread) and not also_to_room,
        )
        if thread:
            if not self.replies[thread]:
                self.follow_unless_unfollowed(self.messages[thread].sender, thread, self.last_reply(thread))
            for mentioned_user in mentioned:
                self.follow_unless_unfollowed(mentioned_user, thread, self.last_reply(thread))
            self.replies[thread].append(message)
            # Replying makes the author a follower of the thread. Unlike FollowThread, it creates no activity item for
            # the author.
            if self.thread_read_positions[user].get(thread) is None:
                self.thread_read_positions[user][thread] = position
            for member in self.members[room]:
                if member != user and self.thread_read_positions[member].get(thread) is not None:
                    self.thread_items[member][thread] = True
        self.messages[position] = message
        self.by_room[room].append(message)

    def edit(self, _position: int, _user: int, message_id: int, mentioned: frozenset[int]) -> None:
        message = self.messages[message_id]
        before = dataclasses.replace(message)
        message.mentioned = mentioned
        message.mentions_all = False
        for member in self.members[message.room]:
            if message.kind_for(member) is None or (member in mentioned and member not in before.mentioned):
                self.read_items[member].discard(message_id)
        for mentioned_user in mentioned - before.mentioned if message.thread else ():
            self.follow_unless_unfollowed(mentioned_user, message.thread, self.last_reply(message.thread))

    def retract(self, _position: int, _user: int, message_id: int) -> None:
        self.messages[message_id].is_retracted = True

    def mark_room_read(self, _position: int, user: int, room: str, up_to: int) -> None:
        self.room_read_positions[user, room] = max(self.room_read_positions[user, room], up_to)

    def mark_item_read(self, _position: int, user: int, message_id: int) -> None:
        if self.messages[message_id].kind_for(user):
            self.read_items[user].add(message_id)

    def mark_unread(self, _position: int, user: int, message_id: int) -> None:
        message = self.messages[message_id]
        self.read_items[user].discard(message_id)
        if message.is_thread_only:
            before = self.thread_read_positions[user].get(message.thread)
            self.thread_read_positions[user][message.thread] = (
                message_id - 1 if before is None else min(before, message_id - 1)
            )
            self.thread_items[user][message.thread] = True
        else:
            self.room_read_positions[user, message.room] = min(
                self.room_read_positions[user, message.room], message_id - 1
            )

    def follow(self, _position: int, user: int, thread: int, remove: bool) -> None:
        if remove:
            self.thread_read_positions[user][thread] = None
            self.thread_items[user].pop(thread, None)
        elif self.thread_read_positions[user].get(thread) is None:
            self.thread_read_positions[user][thread] = self.last_reply(thread)
            self.thread_items[user][thread] = False

    def mark_thread_read(self, _position: int, user: int, thread: int, up_to: int) -> None:
        if (before := self.thread_read_positions[user].get(thread)) is not None:
            self.thread_read_positions[user][thread] = max(before, up_to)
            if thread in self.thread_items[user] and not self.unread_replies(user, thread):
                self.thread_items[user][thread] = False

    def follow_unless_unfollowed(self, user: int, thread: int, read_position: int) -> None:
        self.thread_read_positions[user].setdefault(thread, read_position)

    def last_reply(self, thread: int) -> int:
        return self.replies[thread][-1].id if self.replies[thread] else thread

    # ---- Reads

    def unread_replies(self, user: int, thread: int) -> int:
        return sum(
            reply.sender != user and reply.id > (self.thread_read_positions[user][thread] or 0)
            for reply in self.replies[thread]
        )

    def items(self, user: int, room: str) -> list[Item]:
        """Returns the user's activity items in one room."""
        items = [
            Item(message.id, kind, message.id not in self.read_items[user])
            for message in self.by_room[room]
            if (kind := message.kind_for(user))
        ]
        items += [
            Item(thread, "THREAD", is_unread, min(self.unread_replies(user, thread), MAX_UNREAD_REPLIES))
            for thread, is_unread in self.thread_items[user].items()
            if self.messages[thread].room == room
        ]
        return items

    def room_counts(self, user: int, room: str, hide_thread_replies: bool) -> tuple[int, int, int]:
        """Returns the unread count, the mention count and the activity count of the user's room."""
        unread = [
            message
            for message in self.by_room[room]
            if message.id > self.room_read_positions[user, room]
            and not (hide_thread_replies and message.is_thread_only)
        ]
        return (
            sum(message.sender != user for message in unread[-UNREAD_WINDOW:]),
            min(UNREAD_WINDOW, sum(message.kind_for(user) is not None for message in unread)),
            sum(item.is_unread for item in self.items(user, room)),
        )
