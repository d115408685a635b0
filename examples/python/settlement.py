#!/usr/bin/env python3
"""Answers the holds that other institutions ask for, as a settlement system. It needs the library in sdk/python.

    python3 settlement.py TLS ORDERS NODE [NODE]

TLS and NODE are as for check.py, but the certificate is named settlement. ORDERS is a CSV file that stands for
your books: order, paid_by (the institution whose customer paid), amount (fen), state (open or settled).
docs/integrate/settlement.md has the steps.
"""
import csv
import os
import sys
import time

from risknet import Client, RisknetError

PAUSE = 1  # seconds between two looks at a node that has nothing new
NOT_PERMITTED = ("unauthenticated", "permission_denied")  # a configuration error, so keep the funds


def answer(hold, books, held):
    """What to say about a hold, or None if a person decides first. held is what other holds of the order have."""
    if hold["toDo"] == "release":
        return {"answer": "released", "reason": "cleared"}  # after you have released the money
    order = books.get(hold["order"])
    if order is None:
        return {"answer": "refused", "reason": "unknown_order"}
    if order["paid_by"] != hold["partner"]:
        return {"answer": "refused", "reason": "not_your_customer"}
    if hold["currency"] != "CNY":
        return None  # these books are in yuan
    if order["state"] == "settled":
        return {"answer": "refused", "reason": "already_settled"}
    paid = int(order["amount"])
    amount = min(int(hold["amount"]), paid - held)
    if hold["toDo"] == "extend":
        amount = int(hold["held"])
    if amount <= 0:
        return {"answer": "refused", "reason": "no_balance"}
    if hold["toDo"] == "look_up":
        return None
    # Hold the money here, and release it at the hold's heldUntilMs.
    said = {"answer": "held", "amount": amount, "paidBy": order["paid_by"], "orderAmount": paid}
    if hold["toDo"] == "extend":  # so a node that has not seen the extension cannot take this for a retry
        said["untilMs"] = hold["wantedUntilMs"]
    return said


def is_taken(hold):
    """Whether a hold's funds are withheld, or have gone back to the payer."""
    return hold["state"] in ("held", "partly_held", "returned") or hold.get("reason") == "refunded"


def settle(node, cursor, file):
    """Answers what has changed behind a cursor, and gives the next one."""
    changed = node.call("Holds/ListHolds", {"toDo": True, "after": cursor}).get("holds", [])
    with open(file, encoding="utf-8-sig", newline="") as orders:
        books = {order["order"]: order for order in csv.DictReader(orders)}
    for hold in changed:
        try:
            others = node.call("Holds/ListHolds", {"order": hold["order"], "direction": "received"})
            held = sum(int(other["held"]) for other in others.get("holds", []) if other["id"] != hold["id"] and is_taken(other))
            said = answer(hold, books, held)
            if said:
                stored = node.call("Holds/AnswerHold", {"id": hold["id"], **said})
                if said["answer"] == "held" and int(stored["held"]) < said["amount"]:  # an editor has lowered it
                    print(f"order {hold['order']}: withhold only {stored['held']}", flush=True)
                print(hold["order"], said["answer"], said.get("reason", ""), flush=True)
        except (ValueError, RisknetError) as fault:  # in the books; or it has lapsed, or somebody else has answered
            if isinstance(fault, RisknetError) and (not fault.is_refusal or fault.code in NOT_PERMITTED):
                raise
            # Release here what you have just held.
            print(f"order {hold['order']}: {fault}; no further money is withheld", flush=True)
        cursor = hold["cursor"]
    return cursor


def main():
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    tls, file, addresses = sys.argv[1], sys.argv[2], sys.argv[3:]
    for needed in (f"{tls}/ca.pem", f"{tls}/tls.pem", f"{tls}/tls.key", file):
        if not os.path.exists(needed):
            sys.exit(f"{needed}: required")
    nodes = Client(mode="enforce", tls=tls, nodes=addresses)
    cursor = 0
    while True:
        try:
            cursor = settle(nodes, cursor, file)  # another node begins anew: the cursor is not its own
        except (OSError, ValueError, RisknetError) as error:
            if isinstance(error, RisknetError) and error.code in NOT_PERMITTED:
                sys.exit(str(error))
            print(error, flush=True)
        time.sleep(PAUSE)


if __name__ == "__main__":
    main()
