"""Writes an invoice and reads it from a stream, with Python's standard library. Its output is like Invoice.java's."""

import io
import json
import os
import sys
from datetime import datetime, timedelta, timezone
from http.client import HTTPResponse
from typing import Any
from urllib.parse import urlencode
from urllib.request import Request, urlopen

ID = "RE 2027/1#2+ü"


def send(method: str, path: str, headers: dict[str, str], body: bytes | None = None) -> HTTPResponse:
    headers = {"Authorization": "Bearer " + os.environ["TOKEN"], **headers}
    response: HTTPResponse = urlopen(Request(os.environ["URL"] + path, body, headers, method=method))
    return response


def put(path: str, body: dict[str, Any]) -> str:
    for _ in range(3):
        try:
            with send("PUT", path, {"Content-Type": "application/json"}, json.dumps(body).encode()) as response:
                return str(json.load(response)["outcome"])
        except ConnectionError as error:
            print("retrying:", error, file=sys.stderr)
    raise ConnectionError("the outcome is unknown")


def first_row() -> Any:
    with send("GET", "/containers/invoices/changes?from=0", {"Accept": "text/event-stream"}) as response:
        # Like `requests`, this takes a text without a charset for Latin-1.
        for line in io.TextIOWrapper(response, response.headers.get_content_charset("latin-1")):
            if line.startswith("data:"):
                for change in json.loads(line.removeprefix("data:"))["data"]:
                    if change["kind"] == "put":
                        return change["row"]
    raise EOFError("the stream has no row")


now = datetime.now(timezone.utc).astimezone()
row = {"id": ID, "issued": now.isoformat(), "total": 12e6, "units": 12e6}
steps = [{"put": {"container": "invoices", "rows": [row]}}]
outcomes = [put("/writes", {"key": ID, "steps": steps}), put("/writes?" + urlencode({"key": ID}), {"steps": steps})]
sent_ms = (now - datetime.fromtimestamp(0, timezone.utc)) // timedelta(milliseconds=1)
print(json.dumps({"outcomes": outcomes, "sent_ms": sent_ms, "row": first_row()}))
