"""The inputs with which the corpus of each fuzzed parser starts."""
import base64
import hashlib
import json
import re
import subprocess
import tarfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SEND = b"/parley.v1.MessageService/SendMessage"
JSON = b'{"recipient":"ann","body":"\\u00e4","recipientId":"1"}'


def over_http2(content_type: bytes, body: bytes, path: bytes = SEND) -> bytes:
    def frame(kind: int, flags: int, stream: int, content: bytes) -> bytes:
        return len(content).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + content

    fields = {
        b":method": b"POST",
        b":scheme": b"http",
        b":path": path,
        b":authority": b"a",
        b"content-type": content_type,
        b"grpc-timeout": b"5S",
    }
    head = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in fields.items())
    preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"")
    return preface + frame(1, 4, 1, head) + frame(0, 1, 1, body) + frame(1, 4, 3, head) + frame(3, 0, 3, bytes(4))


def passkey_seeds() -> list[bytes]:
    """Returns a COSE key for each algorithm, authenticator data, an attestation object and client data."""
    eddsa = bytes.fromhex("a4010103272006215820") + b"k" * 32
    es256 = bytes.fromhex("a5010203262001215820") + b"x" * 32 + bytes.fromhex("225820") + b"y" * 32
    rs256 = bytes.fromhex("a401030339010020590100") + b"\xff" * 256 + bytes.fromhex("2143010001")
    authenticator_data = hashlib.sha256(b"a.example").digest() + b"\x41" + bytes(20) + b"\0\2id" + eddsa
    attestation = b"\xa1\x68authData\x58" + bytes([len(authenticator_data)]) + authenticator_data
    client_data = b'{"type":"webauthn.get","challenge":"YWJj","origin":"https://a.example","crossOrigin":false}'
    return [eddsa, es256, rs256, authenticator_data, attestation, client_data]


def id_token_seeds() -> list[bytes]:
    def encode(content: bytes) -> str:
        return base64.urlsafe_b64encode(content).decode().rstrip("=")

    token = ".".join(map(encode, (b'{"alg":"RS256","kid":"k"}', b"{}", b"s" * 256)))
    keys = [
        {"kty": "RSA", "kid": "k", "use": "sig", "n": encode(b"\xff" * 256), "e": "AQAB"},
        {"kty": "EC", "crv": "P-256", "key_ops": ["verify"], "x": encode(b"x" * 32), "y": encode(b"y" * 32)},
    ]
    claims = {
        "iss": "https://a.example",
        "aud": ["chat"],
        "azp": "chat",
        "nonce": "abc",
        "sub": "1",
        "iat": 1_800_000_000,
        "exp": 1_800_000_300,
        "email": "a@b",
        "email_verified": False,
        "realm": {"roles": ["admin", 1]},
    }
    return [f"{token}\n{json.dumps({'keys': keys})}".encode(), f"realm.roles\n{json.dumps(claims)}".encode()]


def protocol_seeds() -> dict[str, list[bytes]]:
    head = (
        b"POST "
        + SEND
        + b" HTTP/1.1\r\nHost: a.example:80\r\nOrigin: https://[::1]:1\r\nContent-Type: application/json\r\n"
    )
    head += b"X-Forwarded-For: 192.0.2.1:5, [::2]\r\nUser-Agent: a/1 (linux)\r\n"
    return {
        "http": [
            head + b"Connect-Timeout-Ms: 5\r\nContent-Length: 2\r\n\r\n{}",
            head + b"Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
            b'GET / HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip, br;q=0.5\r\nIf-None-Match: "x", W/"abc"\r\n\r\n',
            b"POST /files/7/a?ticket="
            + b"ab" * 50
            + b"&download HTTP/1.1\r\nHost: a\r\nRange: bytes=5-90\r\nContent-Length: 5\r\n\r\na.txt",
        ],
        "connect": [
            SEND + b"\napplication/json\n" + JSON,
            SEND + b's\napplication/json\n{"messages":[' + JSON + b"]}",
            SEND + b"\napplication/grpc\n\0\0\0\0\3\n\1a",
            b"/parley.v1.MessageService/Watch\napplication/connect+json\n\0\0\0\0\2{}",
        ],
        "peer_frame": [
            b"\n\x0f\n\x0d\x12\x0b\x08\x02\x1112345678",
            b"\n\x1e\x12\x1c\n\x0b\x08\x01\x1112345678\x12\x0b\x08\x02\x1112345678\x18\x01",
        ],
        "http2": [
            over_http2(b"application/json", JSON),
            over_http2(b"application/grpc", b"\0\0\0\0\3\n\1a"),
            over_http2(
                b"application/grpc",
                b"".join(size.to_bytes(5) + bytes(size) for size in (0, 2, 16, 17)),
                path=b"/stream",
            ),
        ],
        "peer_wire": [b"PARLEY NODE 1\r\n\0\0\0\0\2\2\0\0\0\0\n\0\2\0\0\0\1no"],
    }


def stored_data_seeds() -> dict[str, list[bytes]]:
    backups = [path.read_bytes() for path in sorted(ROOT.glob("tests/released/*.backup"))]
    with tarfile.open(ROOT / "tests/released/0.1.1.tar.xz") as released:
        segment = released.extractfile("1/n1/log/00000000000000000001.log")
        assert segment
        log = segment.read(4_096)
    return {
        "log": [log],
        "command": [log[at : at + 2 + log[at + 1]] for at in range(len(log) - 1) if log[at] & 7 == 2],
        "snapshot": [
            subprocess.run(["zstd", "-d"], input=backup, capture_output=True, check=True).stdout for backup in backups
        ],
        "backup": backups,
        "repository": [
            b"<ListBucketResult><IsTruncated>false</IsTruncated>"
            b"<Contents><Key>a</Key><Size>1</Size></Contents></ListBucketResult>",
            b"<Error><Code>A</Code><Message>b</Message></Error>",
            b"[default]\naws_access_key_id = a\naws_secret_access_key = b",
            b"s3://bucket/prefix",
            b"https://s3.eu-west-1.example.org:1",
            b"daily=7, 4 weekly",
            b"PARLEYREPO\1" + bytes(34),
            b"data/00/" + b"0" * 38,
            b"\1\x28\xb5\x2f\xfd\x20\1\x09\0\0a",
            bytes(52) + b"\1" + bytes(55) + b"\1" + bytes(27),
        ],
        "delivery_positions": [b"\x01" + bytes(8) + (b"\x01" + bytes(19)) * 2 + bytes(24)],
        "delivery_keys": [
            bytes(32)
            + subprocess.run(
                ["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"],
                capture_output=True,
                check=True,
            ).stdout
        ],
        "file_store_records": [
            b"is_making_backup 1\nstore_problem a b\nplace store\nsilent_member 2\nsurplus_blobs 3\n",
            b"3.12345\n4.7\n",
            b"phase 1\nfolder "
            + b"0" * 32
            + b"\ninherited_folders a b\ndeletion_fence 7\ncopied_through "
            + b"ab" * 32,
        ],
        "membership_record": [b"# A comment\n1=a.example:7001\r\n[::1]:7001\n"],
        "stored_fields": [b"01890a5d-ac96-774b-bcce-b302099a8057", b"00000000000000000001.log", b"\1" + bytes(30)],
    }


def integration_seeds() -> dict[str, list[bytes]]:
    return {
        "acme": [
            b'{"status":"pending","authorizations":["u"],"finalize":"u",'
            b'"error":{"type":"t","subproblems":[{"detail":"d"}]},'
            b'"challenges":[{"type":"http-01","url":"u","token":"t"}],"newNonce":"u","newAccount":"u","newOrder":"u",'
            b'"suggestedWindow":{"start":"2027-01-15T08:00:00Z","end":"2027-01-15T10:00:00.5+01:00"}}',
            b"Fri, 15 Jan 2027 09:00:00 GMT",
            b"https://[::1]:14000/dir",
            b"mailto:ann@example.org",
        ],
        "web_push": [
            b"https://push.example.net:8443/a?b\n"
            b"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4\n"
            b"BTBZMqHH6r4Tts7J/aSIgg==\n" + contact + b"\nAnn\nhttps://example.org/#7\nroom-7\n" + 'ä"👍'.encode() * 150
            for contact in (b"mailto:ann@example.org", b"https://example.org")
        ],
        "hook_url": [
            b"https://ann:secret@hook.example.org:8443/a?b#c",
            b"https://[::ffff:10.0.0.1%25eth0]/",
            b"https://0x7f.1/",
        ],
        "webhook": [path.read_bytes() for path in sorted(ROOT.glob("tests/webhooks/payloads/*.json"))]
        + [b"a=1&payload=%7B%22text%22%3A%22a+%40b%22%2C%22link_names%22%3A1%7D", b"whsec_" + b"A" * 32],
        "mrkdwn": [
            b"*a _b_* ~c~ `d` ```e\n<http://f|g>```\n"
            b"&gt; <https://h/(i)|[j]> <@U1|k> <#C1> @l https://m/?n=@o\n- [p](http://q)",
            "<!here> <!subteam^S1|@a> <!date^1800000000^{date_long} {time}^https://b|c>\n>>> *会* <mailto:d@e>".encode(),
        ],
        "export": [path.read_bytes() for path in sorted(ROOT.glob("tests/fuzz/exports/*"))],
        "passkey": passkey_seeds(),
        "id_token": id_token_seeds(),
    }


def user_input_seeds() -> dict[str, list[bytes]]:
    return {
        "slash_command": ["deploy\n/Deploy \t web 会\r\n".encode()],
        "time_zone": [b"America/Argentina/Buenos_Aires", b"Etc/GMT+5"],
        "page_token": [b"A" * 32],
        "text": ['@ann `a` from: b in:"Küche 会" before:2026-12-24 wor*'.encode(), "👍".encode()],
        "plain_text": [
            "## **a *会*** _b_ ~~c~~ `d` \\* [e](https://f/(g))\r\n> h\u2060*\n```sh\ni\n```\n|---|\n- @j".encode()
        ],
        "glob": [b"a*[!b-d]?\nannex"],
        "typed_code": ["１２３\u200b 456".encode(), b"7K2M-x9qd-40hv-tc5e-b8wn-r3fz"],
        "terminal_text": ["a\r\nb\x1b[2J\t\u202e\u2028\U000e0041会".encode()],
    }


def operator_input_seeds() -> dict[str, list[bytes]]:
    return {
        "config": [
            b"insecure = true\n" + line
            for line in re.findall(rb"^#(\w.*)", (ROOT / "packaging/parleyd.toml").read_bytes(), re.MULTILINE)
        ],
        "join": [
            b"t" * 32 + bytes(14) + b"a.example:7001",
            b"parley setup --join join1x0100",
            b"ab" * 32,
            b"value acme 2\nonfile s3-ca 1\na",
        ],
        "settings_editor": [
            b'/a "b"\ndata = "#c" # d\r\njoin = """\ne"""\nid = 1',
            b'/a\n\xef\xbb\xbf#data = "b"\ninsecure = true\n',
        ],
        "addresses": ["HTTPS://Bücher.example.org:8443/?a#b".encode(), b"[::1]:443", b"1=alpha:7601, beta:7601"],
        "lab_trace": [path.read_bytes() for path in sorted(ROOT.glob("src/lab/counterexamples/*.json"))],
    }


def seed_inputs() -> dict[str, list[bytes]]:
    """Returns the inputs for each parser, by the parser's name."""
    return protocol_seeds() | stored_data_seeds() | integration_seeds() | user_input_seeds() | operator_input_seeds()
