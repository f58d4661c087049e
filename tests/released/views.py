"""Collects the API's responses for one account. They are recorded with a release's data, and compared by later builds."""
import hashlib

from nodes import wait_until


def views(cluster, node, token):
    def page(method, **fields):
        answer = cluster.call(method, token, node, **fields)
        return {key: value for key, value in answer.items() if key != "asOf"}

    def found():
        answer = page("MessageService/SearchMessages", query="lunch")
        return not answer["incomplete"] and answer

    def with_bytes(file):
        status, _, content = cluster.request(node, "GET", f"/files/{file['id']}", None, {"Authorization": f"Bearer {token}"})
        return file | {"status": status, "sha256": hashlib.sha256(content).hexdigest()}

    return {
        "accounts": page("AccountService/ListAccounts"),
        "conversations": page("MessageService/ListConversations"),
        "unread": page("MessageService/GetUnreadCounts"),
        "inbox": page("MessageService/ListMessages", pageSize=500),
        "with bob": list(cluster.pages("MessageService/ListMessages", "messages", token, node, peer="bob", pageSize=7)),
        "rooms": page("RoomService/ListRooms"),
        "people": page("AccountService/FindPeople"),
        "registration": page("AccountService/GetRegistration"),
        "found": wait_until(found, "the index is complete"),
        "uploads": [with_bytes(file) for file in page("FileService/ListUploads")["files"]],
        "file limits": page("FileService/GetFileLimits"),
    }


def differences(old, new, where="the answer"):
    """Yields each place where `new` lacks a value of `old` or has a different one. Additional keys are allowed."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from differences(value, new.get(key), f"{where}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for i, (before, now) in enumerate(zip(old, new)):
            yield from differences(before, now, f"{where}[{i}]")
    elif old != new:
        yield f"{where}: {str(new)[:200]} instead of {str(old)[:200]}"
