"""Lets the suite call the library for Python; see driver_test.go."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from risknet import Client, Payment, Report, Subject, payee, payer


def say(line):
    os.write(1, f"{line}\n".encode())


def describe(payment, r):
    return f"{r.action} {r.advice} {r.status} {r.stale} {r.decision_id} {r} {payment}".lower()


def tell(payment, result):
    say(f"{payment.transaction_id}/told {describe(payment, result)}")


def parse_outcome(text):
    key, merchant, phone, ending = text.split(":")
    outcome, *millis = ending.split("@")
    times = [datetime.fromtimestamp(int(each) / 1000, UTC) for each in millis]
    subjects = [payee("merchant", merchant), payer("phone", phone)]
    return Payment(key, 9900, "CNY", subjects, refund=key.startswith("refund")), outcome, *times


def run(key, verb, argument):
    if verb == "checks":
        return " ".join(str(client.check(parse_outcome(text)[0]).status) for text in argument.split(","))
    if verb == "outcomes":
        errors = client.record_outcomes(map(parse_outcome, argument.split(",")))
        return " ".join(error.code if error else "ok" for error in errors)
    if verb == "singly":
        client.record_outcome(*parse_outcome(argument))
        return "ok"
    if verb == "outcome":
        client.record_outcome(Payment(argument), "charged_back")
        return "recorded"
    if verb == "alerts":
        page = client.alerts("" if argument == "-" else argument)
        return " ".join([page.cursor, *(alert.transaction_id or "no-id" for alert in page.alerts)])
    if verb == "report":
        created = client.report(Report(key, 12, [Subject("merchant", argument)]))
        return f"{created.outcome} {client.report_status(key).state}"
    if verb == "lift":
        return client.lift(argument, "withdrawn").state
    if verb == "identify":
        subjects = [payer("phone", "13800138000"), payer("device", key), payer("ip", argument)]
        payment = Payment(key, 9900, "CNY", subjects)
        asked = client.check_async(payment).result()
        client.record_identity_check(payment, asked, passed=True)
        return f"{asked.action} {client.check(payment).action}"
    if verb == "payers":
        for phone in ("13906010001", "13906010002"):
            attempt = Payment(key, 9900, "CNY", [payee("merchant", argument), payer("phone", phone)])
            client.check(attempt)
            client.record_outcome(attempt, "declined")
        return "recorded"
    if verb == "refund":
        payment = Payment(key, 9900, "CNY", [payee("merchant", argument)], refund=True)
        client.record_outcome(payment, "declined")
        return describe(payment, client.check(payment))
    payment = Payment(key, 9900, "CNY", [payee("merchant", argument)], traceparent=os.getenv("TRACEPARENT"))
    if verb == "marks":
        r = client.check(payment)
        braked, shadow = " ".join(r.braked_rules), " ".join(r.shadow)
        is_old = str(r.own_controls_old).lower()
        return f"{r.action} [{braked}] {r.own_rules} {r.network_advice} [{shadow}] {is_old}"
    return describe(payment, client.check(payment))


def answer(key, verb, argument):
    try:
        say(f"{key} {run(key, verb, argument)}")
    except Exception as error:
        say(f"{key} thrown {error!r}")


mode, tls, *nodes = sys.argv[1:]
options = {"desk": os.getenv("RISKNET_DESK"), "host": os.getenv("RISKNET_HOST"), "deadline": 2}
options["on_no_answer"] = os.getenv("RISKNET_ON_NO_ANSWER", "step_up")
client = Client(mode=mode, tls=tls, nodes=nodes, on_result=tell if mode == "shadow" else None, **options)
with client, ThreadPoolExecutor(50) as callers:
    say("open")
    for line in sys.stdin:
        callers.submit(answer, *line.split())
