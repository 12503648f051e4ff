"""Pays one coin again and again, until the file `stop` exists. Prints each transfer id that was paid."""

import itertools
import os
import pathlib
import sys
import time

import dgt

client = dgt.Client(os.environ["PROXY"], token=os.environ["TOKEN"])
payee = dgt.account_of(dgt.Key.load("shop.priv").public)
wallets = [dgt.Wallet(client, dgt.Key.load(f"{name}.priv")) for name in sys.argv[1:]]
for number, wallet in enumerate(itertools.cycle(wallets)):
    if pathlib.Path("stop").exists():
        break
    wallet.pay(payee, 1, transfer_id=f"invoice-{number}")
    print(number, flush=True)
    # At this pace, the keys' funds last for the whole test.
    time.sleep(0.1)
