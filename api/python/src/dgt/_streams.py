"""What `events` and `subscribe` share: streams of server-sent events, and the iterator that the caller gets."""

from collections.abc import Generator, Iterator, Mapping
from contextlib import contextmanager, suppress
from http.client import HTTPResponse
from typing import Any, TypeVar

from ._deadline import Deadline, Limit, Stop, Stopped
from ._errors import BadAnswer
from ._http import Node, Request

T = TypeVar("T")

# An idle node sends a comment within 10 s.
SILENCE_SECONDS = 45.0
RECONNECT_SECONDS = 0.1


class Subscription(Generator[T, None, None]):
    """An iterator over blocks. One thread reads it, and any thread or signal handler may `close` it."""

    def __init__(self, blocks: Generator[T, None, None], stop: Stop) -> None:
        self._blocks, self._stop = blocks, stop

    def __enter__(self) -> "Subscription[T]":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def send(self, value: None) -> T:
        with suppress(Stopped):
            try:
                if not self._stop.is_set:
                    return self._blocks.send(value)
            except ValueError:
                # Another thread is just closing the generator.
                if not self._stop.is_set:
                    raise
            finally:
                if self._stop.is_set:
                    self.close()
        raise StopIteration

    def throw(self, *error: Any) -> T:
        return self._blocks.throw(*error)

    def close(self) -> None:
        """Ends the iteration. A thread that waits for the next block notices that within a moment."""
        self._stop.is_set = True
        # A generator that runs cannot be closed. Its own thread does that, in `send`.
        with suppress(ValueError):
            self._blocks.close()


@contextmanager
def open_stream(
    node: Node, limit: Limit, query: Mapping[str, str], headers: Mapping[str, str]
) -> Iterator[HTTPResponse]:
    with node.open(limit, Request("/events", query, headers)) as answer:
        if answer.headers.get_content_type() != "text/event-stream":
            raise BadAnswer(f"the response from {node.name} is not a stream of events")
        yield answer


def messages(answer: HTTPResponse, deadline: Deadline) -> Iterator[tuple[bytes, bytes]]:
    """The kind and the data of each message. A comment, by which an idle node shows that it is alive, has no kind."""
    kind, data = b"", b""
    while (line := answer.readline()).endswith(b"\n"):
        name, _, value = line.partition(b":")
        if name == b"event":
            kind = value.strip()
        elif name == b"data":
            data = value
        elif not name:
            yield b"", b""
            deadline.reset(SILENCE_SECONDS)
        elif not line.strip() and kind:
            yield kind, data
            deadline.reset(SILENCE_SECONDS)
            kind, data = b"", b""
