"""For bursts.rs: commits batches at the same time, and prints each outcome. Arguments: URL SECONDS HEX..."""

import sys
from concurrent.futures import ThreadPoolExecutor

import dgt

url, seconds, *batches = sys.argv[1:]
client = dgt.Client(url, timeout=int(seconds), gather=True)


def outcome(encoded: str) -> str:
    try:
        client.submit(dgt.Batch.decode(bytes.fromhex(encoded)))
    except dgt.OutcomeUnknown:
        return "undecided"
    except dgt.Error:
        return "failed"
    return "committed"


with ThreadPoolExecutor(len(batches)) as threads:
    print(*threads.map(outcome, batches), sep="\n")
