"""Runs the examples, and the code in the README, as a reader would."""

import re
import subprocess
import sys
from importlib import metadata, resources
from pathlib import Path

import pytest
from conftest import intkey_address, intkey_batch, run_dgt

import dgt

PACKAGE = Path(__file__).parents[1]


@pytest.fixture(autouse=True)
def pinned(client, monkeypatch):
    monkeypatch.setenv("DGT_NETWORK_ID", client.network_id())


def command(example, *arguments):
    path = PACKAGE / "examples" / example
    assert len(path.read_text().splitlines()) < 40
    return [sys.executable, path, *arguments]


def run(example, *arguments):
    return subprocess.run(command(example, *arguments), capture_output=True, text=True, timeout=60)


def test_the_package_is_typed_and_has_the_version_of_the_node(tmp_path):
    assert (resources.files("dgt") / "py.typed").is_file()
    assert metadata.version("dgt-client") in run_dgt(tmp_path, "version").split()


def test_pay(node, key):
    node.fund(dgt.account_of(key.public), 20)
    payee = dgt.account_of(dgt.Key.generate().public)
    arguments = ["pay.py", node.url, node.key_file(key), payee, "12.5"]
    assert run(*arguments, "4711").stdout == f"paid 12.5 to {payee}\nbalance 7.5\n"
    assert run(*arguments, "4711").stdout == f"already paid 12.5 to {payee}\nbalance 7.5\n"
    assert run(*arguments, "4712").stderr == "not paid: The account has 7.5, not 12.5\n"


def test_rows(node, key):
    for _ in range(2):
        ran = run("rows.py", node.url, node.key_file(key))
        assert ran.stdout.endswith("'total': Decimal('0.10')}\n2 invoices, total 0.30\n"), ran.stderr


def test_follow(node, client, key, name, tmp_path):
    with subprocess.Popen(command("follow.py", node.url, tmp_path / "at"), stdout=subprocess.PIPE, text=True) as ran:
        try:
            client.submit(intkey_batch(key, "set", name, 1))
            assert any(intkey_address(name) in line for line in ran.stdout)
        finally:
            ran.kill()


def test_the_readme(node, key, tmp_path, monkeypatch):
    key.save(tmp_path / "alice.priv")
    node.fund(dgt.account_of(key.public), 20)
    monkeypatch.chdir(tmp_path)
    blocks = re.findall(r"```python\n(.*?)```", (PACKAGE / "README.md").read_text(), re.DOTALL)
    # test_private.py runs that one, on a holder's node.
    blocks = [block for block in blocks if "private=True" not in block]
    assert blocks
    exec("".join(blocks).replace("http://127.0.0.1:8108", node.url), {})
