"""The member gamma issues a bond to the bank alpha, which sells some to the bank beta. Then gamma pays a coupon.

It keeps no file. Every step has a transfer id that is used for ever, so a run that was killed at any point can be
repeated, also years later, and does nothing twice. bond.md sets up the network.

Usage: python bond.py URL FOLDER, where the folder has the keys and the login's token.
"""

import sys
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import count
from pathlib import Path

import dgt

BOND, ISSUED = "BOND30", 100
SOLD, PRICE, OFFER_LASTS = 40, Decimal("39800.00"), timedelta(days=30)
COUPON, COUPON_PER_BOND = "2030-06", Decimal("12.50")

url, folder = sys.argv[1], Path(sys.argv[2])
client = dgt.Client(url, token=(folder / "office.token").read_text().strip()).fresh()


def acting(member: str, role: str) -> dgt.Actor:
    return dgt.act_as(client, dgt.Key.load(folder / f"{member}-{role}.priv"), member, role)


class Bank:
    """A treasury whose orders need a maker and a checker. In a real bank, each runs a program with only its own key."""

    def __init__(self, member: str) -> None:
        self.account = dgt.role_account(client, member, "treasury")
        self.maker = dgt.Wallet(client, acting(member, "maker"), account=self.account)
        self.checker = dgt.Wallet(client, acting(member, "checker"), account=self.account)

    def check(self, transfer_id: str, verb: str, party: str, offer: str | None = None) -> None:
        """The checker approves an order in its inbox, if that has the terms on which the banks have agreed."""
        for pending in self.checker.inbox():
            if pending.id != transfer_id:
                continue
            order = pending.order or sys.exit(f"the node cannot show {transfer_id}")
            terms = (order.verb, order.to, order.offer, order.token, order.amount, order.price)
            if terms != (verb, party, offer, BOND, SOLD, PRICE):
                sys.exit(f"the checker refuses {transfer_id}, whose terms are {terms}")
            if order.until and order.until > datetime.now(timezone.utc) + OFFER_LASTS + timedelta(hours=1):
                sys.exit(f"the checker refuses {transfer_id}, which binds the bank until {order.until}")
            self.checker.approve_pending(pending)


def issue(issuer: dgt.Wallet, underwriter: Bank) -> None:
    issuer.define_token(BOND, cap=ISSUED, transfer_id=f"{BOND}/define")
    issuer.mint_token(BOND, ISSUED, to=underwriter.account, transfer_id=f"{BOND}/mint")
    print(f"issued {ISSUED} {BOND}")


def settle(seller: Bank, buyer: Bank) -> None:
    """Delivery against payment: the last of the four approvals moves the bonds and the coins together."""
    # An offer's id can never be used again. So if one has expired between two runs, the next gets a new number.
    ids = (f"{BOND}/sale-{number}" for number in count(1))
    sale = next(it for it in ids if seller.maker.transfer(it).status != "expired")

    # A repeat says how the order stands, and gives no second one. If other terms are pending, the checker refuses them.
    with suppress(dgt.StillPending):
        seller.maker.offer(buyer.account, BOND, SOLD, price=PRICE, lasts=OFFER_LASTS, transfer_id=sale)
    seller.check(sale, "offer", buyer.account)
    buyer.maker.accept(seller.account, sale, BOND, SOLD, price=PRICE, transfer_id=sale)
    buyer.check(sale, "accept", seller.account, offer=sale)

    if (status := seller.maker.transfer(sale).status) != "done":
        sys.exit(f"{sale} is still {status}")
    print(f"settled {SOLD} {BOND} for {PRICE}")


def block_of_record(key: dgt.Key) -> str:
    """The block whose holders get the coupon. The first run writes it to the ledger, and later ones read it there.

    With the newest block, bonds that have moved between two runs would earn the coupon twice, or not at all.
    """
    dates = dgt.Container(client, f"{BOND}-record-dates", key)
    # Both are rejected if an earlier run has done them.
    with suppress(dgt.Rejected):
        dates.create([dgt.Column("coupon", "STRING"), dgt.Column("block", "STRING")], ["coupon"], insert_only=True)
    definition = dates.definition()
    if definition.owner != dgt.role_key(client, "gamma", "treasury"):
        sys.exit(f"somebody else has created {dates.name}")
    if dates.get(COUPON) is None:
        with suppress(dgt.Rejected):
            dates.put([{"coupon": COUPON, "block": definition.head}], if_absent=True)
    row = dates.get(COUPON) or sys.exit("the record date was not written")
    return str(row["block"])


def pay_coupon(issuer: dgt.Wallet, block: str) -> None:
    for holder in dgt.token_holders(client, BOND, head=block):
        if holder.account == issuer.account:
            continue
        # One id for each coupon and holder. It must fit into 64 bytes.
        transfer_id = f"{BOND}/{COUPON}/{holder.account}"
        payment = issuer.pay(holder.account, holder.amount * COUPON_PER_BOND, transfer_id=transfer_id)
        name = client.names([holder.account]).get(holder.account)
        print(
            "already paid" if payment.is_repeat else "paid", payment.amount, "to", name.name if name else payment.payee
        )


try:
    treasurer = acting("gamma", "treasury")
    gamma, alpha, beta = dgt.Wallet(client, treasurer), Bank("alpha"), Bank("beta")
    issue(gamma, alpha)
    settle(alpha, beta)
    pay_coupon(gamma, block_of_record(treasurer))
except (dgt.OutcomeUnknown, dgt.Unavailable) as error:
    sys.exit(f"{error}\nRun the same command again.")
except dgt.Error as error:
    sys.exit(f"stopped: {error}")
