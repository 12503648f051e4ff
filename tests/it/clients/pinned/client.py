"""Makes each call with a new pinned client, and prints how it ended. Usage: client.py URL NETWORK_ID KEY_FILE"""

import hashlib
import secrets
import sys
from decimal import Decimal

import cbor2

import dgt

url, network_id, key_file = sys.argv[1:]
key = dgt.Key.load(key_file)
payee = dgt.account_of(dgt.Key.generate().public)


def pay(client: dgt.Client) -> None:
    dgt.Wallet(client, key).pay(payee, Decimal(1), transfer_id=secrets.token_hex(8))


def post(client: dgt.Client) -> None:
    """The transaction names no network, so it is valid on a fork too."""
    name = secrets.token_hex(8)
    addresses = ["1cf126" + hashlib.sha512(name.encode()).hexdigest()[-64:]]
    payload = cbor2.dumps({"Verb": "set", "Name": name, "Value": 1})
    transaction = dgt.Transaction.sign(key, "intkey", "1.0", payload, inputs=addresses, outputs=addresses)
    client.submit(dgt.Batch.sign(key, [transaction]))


def subscribe(client: dgt.Client) -> None:
    next(iter(client.subscribe("*")))


for call in (pay, post, subscribe):
    try:
        call(dgt.Client(url, network_id=network_id))
        print(call.__name__, "done")
    except dgt.Error as error:
        print(call.__name__, "pinned" if "is pinned to" in str(error) else repr(error))
