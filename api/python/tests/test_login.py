from contextlib import closing

import pytest
from conftest import intkey_batch, intkey_value, run_dgt, started

import dgt


def test_a_token_or_a_function_logs_in(tmp_path, key, name):
    with started(tmp_path, "--set", "api.login=true") as node:
        reader, writer = (
            run_dgt(tmp_path, "client", "add", role, "--role", role, "--home", "home") for role in ("read", "write")
        )
        with pytest.raises(dgt.NodeError, match="has no token"):
            dgt.Client(node.url).get("/status")

        tokens = {node.url: reader}
        client = dgt.Client(node.url, token=tokens.get)
        batch = intkey_batch(key, "set", name, 1)
        with pytest.raises(dgt.NodeError, match="requires the role write"):
            client.submit(batch)
        tokens[node.url] = writer
        client.submit(batch)

        client = dgt.Client(node.url, token=reader)
        assert intkey_value(client, name) == 1
        # The function fails before the post.
        answers = iter([writer])
        with pytest.raises(dgt.OutcomeUnknown, match="`token` failed"):
            dgt.Client(node.url, timeout=0.5, token=lambda _: next(answers)).submit(batch)
        with closing(client.events()) as events:
            assert next(events).height == 1


@pytest.mark.parametrize(
    ("url", "token"),
    [
        ("http://node.example:8108", "secret"),
        ("http://127.0.0.1.example", lambda _: "secret"),
        (f"http://ann:dgt_{'0' * 64}@node.example", None),
        ("http://ann:eyJh.secret.c@node.example", None),
        ("https://node.example", "secret\r\nHost: other"),
        ("https://node.example", ""),
    ],
)
def test_a_token_is_not_sent_unencrypted_or_damaged(url, token):
    with pytest.raises(ValueError, match="token") as refusal:
        dgt.Client(url, token=token)
    assert "secret" not in str(refusal.value)
