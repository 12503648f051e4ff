"""Prints what each block changes, until it is interrupted. The next run goes on where this one stopped.

Usage: python follow.py URL POSITION_FILE
"""

import sys
from pathlib import Path

import dgt

url, position = sys.argv[1], Path(sys.argv[2])
after = int(position.read_text()) if position.exists() else 0

for block in dgt.Client(url).events(after=after):
    for address, value in block.changes.items():
        print(block.height, address, "deleted" if value is None else f"{len(value)} bytes", flush=True)
    # Save the height after the work, so that a crash loses no block. A rename cannot leave half a file.
    draft = position.with_suffix(".new")
    draft.write_text(str(block.height))
    draft.replace(position)
