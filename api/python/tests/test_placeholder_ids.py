"""Ids that stand for a missing value, against the vectors that all clients share."""

import base64
import json
import random
from pathlib import Path

import pytest
from conftest import started

import dgt
from dgt._placeholder_ids import is_placeholder_id

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/placeholder-ids.json").read_bytes())


def test_the_rule_is_that_of_the_other_clients() -> None:
    assert [text for text in VECTORS["placeholders"] if not is_placeholder_id(text)] == []
    assert [text for text in VECTORS["ordinary"] if is_placeholder_id(text)] == []


def test_a_word_inside_random_base64_is_chance() -> None:
    generator = random.Random(1)
    for _ in range(200):
        text = base64.urlsafe_b64encode(generator.randbytes(24)).decode()
        assert not is_placeholder_id(f"{text[:9]}-nan-{text[14:]}"), text


def test_a_placeholder_begins_nothing_but_can_be_looked_up(tmp_path: Path) -> None:
    with started(tmp_path) as node:
        client, key = dgt.Client(node.url), dgt.Key.generate()
        wallet, payee = dgt.Wallet(client, key), dgt.account_of(dgt.Key.generate().public)
        with pytest.raises(ValueError, match="missing value"):
            wallet.pay(payee, 1, transfer_id=f"invoice-{None}")
        with pytest.raises(ValueError, match="missing value"):
            wallet.pay_run("None", [])
        with pytest.raises(ValueError, match="missing value"):
            dgt.Container(client, "notes", key).put([{"id": 1}], idempotency_key="None")
        assert dgt.write_status(client, key, "None").status == "unused"
        dgt.cancel_write(client, key, "None")
        assert dgt.write_status(client, key, "None").status == "cancelled"
