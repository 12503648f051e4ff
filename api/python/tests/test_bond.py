"""Follows examples/bond.md, and kills the example around each of its posts."""

import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from http.server import ThreadingHTTPServer
from itertools import count
from pathlib import Path

import pytest
from conftest import Node, Relay, program, running

import dgt

EXAMPLES = Path(__file__).parents[1] / "examples"
BLOCKS = dict(re.findall(r"```\w+ name=(\w+)\n(.*?)```", (EXAMPLES / "bond.md").read_text(), re.DOTALL))
BOND = "BOND30"
# Definition, minting, four approvals, the container, the record date and two coupons.
POSTS = 10


def shell(folder: Path, script: str) -> str:
    path = os.pathsep.join([str(Path(program()).parent), str(Path(sys.executable).parent), os.environ["PATH"]])
    environment = {"HOME": str(folder), "PATH": path, "PYTHONPATH": os.environ.get("PYTHONPATH", "")}
    ran = subprocess.run(
        ["bash", "-ec", script], cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    assert ran.returncode == 0, ran.stderr
    return ran.stdout


class Office:
    """The network of the page, with the wallets of its treasuries."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.client = dgt.Client(node.url, token=(node.folder / "office.token").read_text().strip())
        self.accounts = {it: dgt.role_account(self.client, it, "treasury") for it in ("alpha", "beta", "gamma")}

    def wallet(self, member: str, role: str) -> dgt.Wallet:
        actor = dgt.act_as(self.client, dgt.Key.load(self.node.folder / f"{member}-{role}.priv"), member, role)
        return dgt.Wallet(self.client, actor, account=self.accounts[member])

    def start(self, url: str) -> subprocess.Popen[str]:
        command = [sys.executable, EXAMPLES / "bond.py", url, self.node.folder]
        return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def finish(self) -> str:
        return shell(self.node.folder, BLOCKS["run"].replace("http://127.0.0.1:8108", self.node.url))

    def changes(self, member: str, token: str | None = None) -> list[tuple[str, Decimal]]:
        wallet = dgt.Wallet(self.client, account=self.accounts[member])
        return [(it.verb, it.change) for it in (wallet.token_history(token) if token else wallet.history())][::-1]

    def assert_all_was_done_once(self) -> None:
        assert self.changes("alpha") == [("accept", 39800), ("send", 750)]
        assert self.changes("beta") == [("send", 50000), ("accept", -39800), ("send", 500)]
        assert sorted(self.changes("gamma")) == [("send", -750), ("send", -500), ("send", 5000)]
        assert self.changes("alpha", BOND)[:2] == [("token_mint", 100), ("accept", -40)]
        assert dgt.token(self.client, BOND).supply == 100
        assert [*dgt.pending_orders(self.client), *dgt.offers(self.client)] == []

    @contextmanager
    def killed_at(self, post: int, *, is_passed_on: bool) -> Iterator[None]:
        """Kills a run when its post with this number leaves. Without `is_passed_on`, that arrives only afterwards."""
        posts, is_released, is_over = count(1), threading.Event(), threading.Event()

        def relay(request: Relay) -> None:
            if next(posts) != post:
                return request.forward()
            if is_passed_on:
                request.lose_answer()
            process.kill()
            if not is_passed_on:
                is_released.wait()
                request.lose_answer()
            return is_over.set()

        with ThreadingHTTPServer(("127.0.0.1", 0), Relay) as server:
            server.target, server.requests = self.node.url.removeprefix("http://"), []
            server.faults = {"/batches": iter(lambda: relay, None)}
            threading.Thread(target=server.serve_forever, args=[0.01]).start()
            try:
                process = self.start(f"http://127.0.0.1:{server.server_port}")
                output, _ = process.communicate(timeout=60)
                assert process.returncode == -9, output
                yield
            finally:
                is_released.set()
                server.shutdown()
        assert is_over.wait(60)


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    (tmp_path / "bond.py").write_text((EXAMPLES / "bond.py").read_text())
    shell(tmp_path, BLOCKS["create"])
    ports = ["--api", "127.0.0.1:0", "--admin", "127.0.0.1:0"]
    with running(tmp_path, [*BLOCKS["start"].split()[1:], *ports]) as node:
        shell(tmp_path, BLOCKS["enrol"])
        yield Office(node)


def test_the_page_can_be_followed_and_the_checker_reads_the_terms(office: Office) -> None:
    assert len((EXAMPLES / "bond.py").read_text().splitlines()) <= 150
    with pytest.raises(dgt.NodeError) as refusal:
        dgt.Client(office.node.url).get("/status")
    assert refusal.value.status == 401
    with office.killed_at(2, is_passed_on=True):
        pass

    # The first offer expires, and the maker enters the second one for far too long.
    maker, checker, beta = office.wallet("alpha", "maker"), office.wallet("alpha", "checker"), office.accounts["beta"]
    maker.offer(beta, BOND, 40, price=39800, lasts=timedelta(seconds=8), transfer_id=f"{BOND}/sale-1")
    checker.approve_pending(*checker.inbox())
    maker.offer(beta, BOND, 40, price=39800, lasts=timedelta(days=300), transfer_id=f"{BOND}/sale-2")
    while maker.transfer(f"{BOND}/sale-1").status != "expired":
        # Only a block moves the chain's time on.
        office.wallet("gamma", "treasury").cancel(str(time.time()))
    output, _ = office.start(office.node.url).communicate(timeout=60)
    assert f"the checker refuses {BOND}/sale-2" in output
    maker.withdraw(f"{BOND}/sale-2")

    assert sorted(office.finish().splitlines()) == sorted(BLOCKS["output"].splitlines())
    assert office.finish().count("already paid") == 2
    office.assert_all_was_done_once()


def test_it_is_killed_around_each_post_while_bonds_move(office: Office) -> None:
    for step in range(1, POSTS):
        # A later run does not repeat the checkers' approvals and the record date.
        post = step - sum(step > done for done in (4, 6, 8))
        # The first run's post arrives only after the second run has made the same one.
        with office.killed_at(post, is_passed_on=False), office.killed_at(post, is_passed_on=True):
            pass
    assert len(office.changes("gamma")) == 2, "one holder has its coupon, and the other does not"
    office.wallet("beta", "maker").transfer_token(BOND, 30, to=office.accounts["alpha"], transfer_id="back")
    checker = office.wallet("beta", "checker")
    assert isinstance(checker.approve_pending(*checker.inbox()), dgt.Done)
    assert office.finish().count("already paid") == 1
    office.assert_all_was_done_once()
