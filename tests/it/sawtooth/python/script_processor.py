"""A transaction processor that does what each payload says, including what no processor should do.

Usage: script_processor.py URL FAMILY...

A payload is a JSON list of steps, each the name of a method of `Steps` and its arguments. `{pid}` in a payload stands
for the id of this process, which differs from node to node, and `{build}` for the variable BUILD.
"""

import hashlib
import json
import os
import sys
import threading

from sawtooth_sdk.processor.core import TransactionProcessor
from sawtooth_sdk.processor.exceptions import InternalError, InvalidTransaction
from sawtooth_sdk.processor.handler import TransactionHandler


class Steps:
    def __init__(self, context):
        self.context = context

    def set(self, address, value):
        self.context.set_state({address: value.encode()})

    def copy(self, source, target):
        self.context.set_state({target: self.context.get_state([source])[0].data})

    def delete(self, address):
        self.context.delete_state([address])

    def event(self, event_type, key, value):
        self.context.add_event(event_type, [(key, value)])

    def data(self, text):
        self.context.add_receipt_data(text.encode())

    def ignoring_errors(self, step, *arguments):
        try:
            getattr(self, step)(*arguments)
        except Exception as error:
            print("ignored:", error, file=sys.stderr)

    def reject(self, message):
        raise InvalidTransaction(message)

    def internal_error(self, message):
        raise InternalError(message)

    def sleep(self):
        threading.Event().wait()

    def crash(self):
        os._exit(1)


class Script(TransactionHandler):
    family_name = None
    family_versions = ["1.0"]
    namespaces = None

    def __init__(self, name):
        self.family_name = name
        self.namespaces = [hashlib.sha512(name.encode()).hexdigest()[:6]]

    def apply(self, transaction, context):
        payload = transaction.payload.decode().replace("{pid}", str(os.getpid()))
        for step, *arguments in json.loads(payload.replace("{build}", os.environ.get("BUILD", ""))):
            getattr(Steps(context), step)(*arguments)


processor = TransactionProcessor(sys.argv[1])
for family in sys.argv[2:]:
    processor.add_handler(Script(family))
processor.start()
