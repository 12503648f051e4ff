"""Copies a contract's events into SQLite, each exactly once, however often it is killed.

Usage: python subscribe.py URL CONTRACT DATABASE
"""

import sqlite3
import sys

import dgt

url, contract, path = sys.argv[1:]
database = sqlite3.connect(path)
database.execute("CREATE TABLE IF NOT EXISTS events (height, transaction_id, type, data)")
database.execute("CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, position)")
(position,) = database.execute("SELECT max(position) FROM progress").fetchone()

for block in dgt.Client(url.split(",")).subscribe(f"contract/{contract}/*", after=position, start=0):
    # One transaction has the events and the position, so a crash stores both or neither.
    with database:
        rows = [(block.height, event.transaction_id, event.type, event.data) for event in block.events]
        database.executemany("INSERT INTO events VALUES (?, ?, ?, ?)", rows)
        database.execute("REPLACE INTO progress VALUES (1, ?)", [block.position])
