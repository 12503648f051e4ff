"""The list of attempts without an outcome."""

from concurrent.futures import ThreadPoolExecutor

from dgt._attempts import Attempts
from dgt._commands import Signing

HOUR_MS = 3_600_000


def test_old_attempts_are_forgotten_by_the_time_of_their_own_network(key):
    attempts = Attempts()
    for network in ("ours", "theirs"):
        attempts.begin(Signing(key, network, "account", "old", 0), "first")
    attempts.begin(Signing(key, "ours", "account", "new", 2 * HOUR_MS), "second")
    assert attempts.begin(Signing(key, "ours", "account", "old", 0), "third") == []
    [kept] = attempts.begin(Signing(key, "theirs", "account", "old", HOUR_MS), "third")
    assert kept.batch_id == "first"


def test_each_thread_sees_all_attempts_before_its_own(key):
    attempts, signing = Attempts(), Signing(key, "network", "account", "id", 0)
    with ThreadPoolExecutor(8) as threads:
        counts = threads.map(lambda number: len(attempts.begin(signing, str(number))), range(1000))
    assert sorted(counts) == list(range(1000))
