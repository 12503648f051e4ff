"""Pays an invoice once, however often it is run.

Usage: DGT_NETWORK_ID=ID python pay.py URL KEY_FILE ACCOUNT AMOUNT INVOICE
"""

import os
import sys
from decimal import Decimal

import dgt

url, key_file, payee, amount, invoice = sys.argv[1:]
client = dgt.Client(url, network_id=os.environ["DGT_NETWORK_ID"])
wallet = dgt.Wallet(client, dgt.Key.load(key_file))

try:
    payment = wallet.pay(payee, Decimal(amount), transfer_id=invoice)
except dgt.Rejected as error:
    # This knows nothing of an earlier run that crashed. Cancel the id before you pay the invoice in another way.
    sys.exit(f"not paid: {error}" if error.is_final else f"not paid so far: {error}")
except (dgt.TransferIdLapsed, dgt.TransferIdUsed) as error:
    sys.exit(f"not paid: {error}")
except dgt.OutcomeUnknown as error:
    sys.exit(f"{error}\nRun the same command again.")

print("already paid" if payment.is_repeat else "paid", payment.amount, "to", payment.payee)
print("balance", wallet.balance())
