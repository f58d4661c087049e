"""A minimal OpenID Connect provider on loopback. The browser tests use a real provider instead.

Unlike a real provider, it accepts an authorization code any number of times, so that tests can show what the nodes
refuse by themselves.
"""
import base64
import json
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

CLIENT_SECRET = "the-secret-of-the-client"


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def openssl(*arguments, stdin=b""):
    return subprocess.run(["openssl", *arguments], input=stdin, capture_output=True, check=True).stdout


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        issuer = self.server.issuer
        self.respond(
            200,
            {"keys": [self.server.public_key]}
            if self.path == "/keys"
            else {
                "issuer": issuer,
                "authorization_endpoint": f"{issuer}/login",
                "token_endpoint": f"{issuer}/token",
                "jwks_uri": f"{issuer}/keys",
            },
        )

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if self.headers["Authorization"] == "Basic " + base64.b64encode(f"parley:{CLIENT_SECRET}".encode()).decode():
            self.respond(
                200, {"id_token": self.server.id_tokens[form["code"]], "access_token": "a", "token_type": "Bearer"}
            )
        else:
            self.respond(401, {"error": "invalid_client"})

    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class LenientProvider(ThreadingHTTPServer):
    def __init__(self, folder, certificate_and_key):
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate_and_key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.issuer = f"https://127.0.0.1:{self.server_port}"
        self.id_tokens = {}
        self.key_file = folder / "provider.key"
        openssl("genrsa", "-out", self.key_file, "2048")
        modulus = openssl("rsa", "-in", self.key_file, "-noout", "-modulus").decode().split("=")[1]
        self.public_key = {"kty": "RSA", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()

    def authorize(self, url, **claims):
        """Acts as if the person with these claims had logged in at `url`. Returns the parameters of the redirect."""
        query = dict(parse_qsl(urlsplit(url).query))
        now = int(time.time())
        claims |= {"iss": self.issuer, "aud": query["client_id"], "nonce": query["nonce"], "iat": now, "exp": now + 600}
        signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        signature = openssl("dgst", "-sha256", "-sign", self.key_file, stdin=signed.encode())
        code = f"code-{len(self.id_tokens)}"
        self.id_tokens[code] = f"{signed}.{base64url(signature)}"
        return {"code": code, "state": query["state"]}
