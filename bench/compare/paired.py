"""Checks the payments from standard input, and prints the answers and the CPU time of all threads."""

import json
import sys
import time

from risknet import Client, Payment, Subject

node, tls, ca = sys.argv[1:4]
warm_up = int(sys.argv[4])
payments = [
    Payment(**check["payment"], subjects=[Subject(**subject) for subject in check["subjects"]])
    for check in json.load(sys.stdin)
]
client = Client(mode="enforce", nodes=[node], tls=tls, ca=ca, deadline=10)
for payment in payments[:warm_up]:
    if problem := client.check(payment).problem:
        sys.exit(problem)

start = time.process_time()
results = [client.check(payment) for payment in payments[warm_up:]]
seconds = time.process_time() - start
client.close()

answers = [
    {"advice": r.advice.value, "listed": any(reason.listing for reason in r.reasons), "error": r.problem}
    for r in results
]
json.dump({"seconds": seconds, "answers": answers}, sys.stdout)
