"""A transaction processor that counts how often each name was sent, using the unmodified Sawtooth SDK.

pip install sawtooth-sdk==1.2.5 'protobuf==3.20.3'    # on Python 3.8
python tally_processor.py tcp://127.0.0.1:4004
"""

import hashlib
import sys

from sawtooth_sdk.processor.core import TransactionProcessor
from sawtooth_sdk.processor.exceptions import InvalidTransaction
from sawtooth_sdk.processor.handler import TransactionHandler

NAMESPACE = hashlib.sha512(b"tally").hexdigest()[:6]


class Tally(TransactionHandler):
    family_name = "tally"
    family_versions = ["1.0"]
    namespaces = [NAMESPACE]

    # Every node must get the same result, so this uses only the transaction and the state: no clock, chance or file.
    def apply(self, transaction, context):
        name = transaction.payload
        # Anybody can send any bytes. An exception other than InvalidTransaction would stop the processor.
        if not 1 <= len(name) <= 64:
            raise InvalidTransaction("a name has 1 to 64 bytes")
        address = NAMESPACE + hashlib.sha512(name).hexdigest()[:64]
        stored = context.get_state([address])
        count = int(stored[0].data) if stored else 0
        context.set_state({address: b"%d" % (count + 1)})


if len(sys.argv) != 2 or not sys.argv[1].startswith("tcp://"):
    sys.exit(__doc__)
processor = TransactionProcessor(sys.argv[1])
processor.add_handler(Tally())
try:
    processor.start()
finally:
    # The SDK's thread would otherwise keep a failed processor alive and connected.
    processor.stop()
