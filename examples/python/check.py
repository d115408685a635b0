#!/usr/bin/env python3
"""Asks risknet before each authorization. It needs the library in sdk/python.

    echo T-1 9900 0102/4711 | python3 check.py TLS NODE [NODE]

TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
institution (listen.http). Each line of the input is a payment: transaction id, amount in fen,
merchant. With RISKNET_MODE=shadow, your own system decides. See docs/integrate/python.md.
"""
import os
import sys
from contextlib import suppress
from dataclasses import replace

from risknet import Action, Client, Payment, Result, RisknetError, payee

LIMIT_CAP = 100_000  # fen, for a limit that names no amount


def verify_payer() -> bool:
    """Stands in for your authentication. If you name the payer, also call record_identity_check."""
    return os.environ.get("PAYER_VERIFICATION") == "passed"


def carry_out(risknet: Client, payment: Payment, result: Result) -> str:
    """Verifies the payer at most once, and checks a lowered amount again."""
    duties = result.duties(LIMIT_CAP)
    if duties.deny or duties.max_amount == 0 or (duties.verify and not verify_payer()):
        return "is declined"
    settlement = duties.settlement
    if duties.max_amount is not None and payment.amount > duties.max_amount:
        if duties.max_amount == LIMIT_CAP:  # the node does not know your cap, and has counted the payment
            with suppress(RisknetError):
                risknet.record_outcome(payment, "declined")
        payment = replace(payment, amount=duties.max_amount, phase="in")  # if the payer agrees
        again = risknet.check(payment).duties(LIMIT_CAP)
        is_too_high = again.max_amount is not None and payment.amount > again.max_amount
        if again.deny or is_too_high or (again.verify and not duties.verify and not verify_payer()):
            return "is declined"
        settlement = again.settlement or settlement
    return f"may proceed with {payment.amount} fen, settlement {settlement or 'as usual'}"


def log_advice(payment: Payment, result: Result) -> None:
    if result.action == Action.OWN_SYSTEM_DECIDES:
        sys.stderr.write(f"{payment.transaction_id} would get {result.advice}\n")


def describe(result: Result) -> str:
    if result.action == Action.OWN_SYSTEM_DECIDES:
        return "your own system decides"
    if result.problem:
        return f"{result.action}, because {result.problem}"
    text = f"{result.action}, response code {result.response_code}, decision {result.decision_id}"
    if result.settlement:  # even beside allow
        text += f"; the payee's money: {result.settlement}"
    if result.payer_warning:
        text += f"; tell the payer: {result.payer_warning}"
    if result.stale:
        text += "; the node has lost touch with the others"
    return text


def main() -> None:
    mode = os.environ.get("RISKNET_MODE", "enforce")
    with Client(mode=mode, tls=sys.argv[1], nodes=sys.argv[2:], on_result=log_advice) as risknet:
        for line in sys.stdin:
            transaction, fen, merchant = line.split()
            payment = Payment(transaction, int(fen), "CNY", [payee("merchant", merchant)])
            result = risknet.check(payment)
            outcome = carry_out(risknet, payment, result)
            # One write for both lines, because other threads log at the same time.
            sys.stdout.write(f"{transaction}: {describe(result)}\n{transaction} {outcome}\n")
            sys.stdout.flush()


if __name__ == "__main__":
    main()
