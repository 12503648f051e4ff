"""Creates a container, puts rows into it, and queries them.

Usage: DGT_NETWORK_ID=ID python rows.py URL KEY_FILE
"""

import os
import sys
from datetime import datetime, timezone
from decimal import Decimal

import dgt

url, key_file = sys.argv[1:]
client = dgt.Client(url, network_id=os.environ["DGT_NETWORK_ID"])
invoices = dgt.Container(client, "invoices", dgt.Key.load(key_file))

if not any(container["name"] == "invoices" for container in client.items("/containers")):
    columns = [dgt.Column("id", "LONG"), dgt.Column("due", "TIMESTAMP"), dgt.Column("total", "DECIMAL(12,2)")]
    invoices.create(columns, primary_key=["id"])

due = datetime(2030, 1, 31, 12, tzinfo=timezone.utc)
invoices.put([{"id": 1, "due": due, "total": Decimal("0.10")}, {"id": 2, "due": due, "total": Decimal("0.20")}])
print(invoices.get(1))

[(count, total)] = client.query("SELECT count(*), sum(total) FROM invoices WHERE due <= ?", [due]).rows
print(count, "invoices, total", Decimal(total))
