#!/usr/bin/env python3
"""Asks risknet before each authorization. It needs Python 3.9 or later and nothing else.

    echo T-1 9900 0102/4711 | python3 check.py TLS NODE [NODE]

TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
institution (listen.http). Each line of the input is a payment: transaction id, amount in fen,
merchant. docs/integrate/ says what else to send, and what each answer asks of you.
"""
import http.client
import json
import ssl
import sys

DEADLINE = 1  # seconds that an authorization can wait for one node


class Refused(Exception):
    """The node has answered that the question is wrong, or that the certificate may not ask it."""


class Node:
    """A node and an open connection to it. Each thread needs one of its own."""

    def __init__(self, address, tls):
        self.address, self.tls, self.connection = address, tls, None

    def check(self, question):
        if self.connection:
            try:
                return self.request("POST", "/risknet.v1.Checks/Check", question)
            except (ConnectionError, ssl.SSLError, http.client.HTTPException):
                pass  # the node has restarted, or has ended an idle connection
        self.connect()
        return self.request("POST", "/risknet.v1.Checks/Check", question)

    def connect(self):
        # Each connection reads the files again, so a new certificate needs no restart.
        context = ssl.create_default_context(cafile=f"{self.tls}/ca.pem")
        context.load_cert_chain(f"{self.tls}/tls.pem", f"{self.tls}/tls.key")
        self.connection = http.client.HTTPSConnection(self.address, timeout=DEADLINE, context=context)
        self.request("GET", "/livez")  # here the node says if it refuses the certificate

    def request(self, method, path, question=None):
        connection, self.connection = self.connection, None  # not used again after an error
        body = json.dumps(question) if question else None
        connection.request(method, path, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        text = response.read()
        self.connection = connection
        if response.status == 429 or response.status >= 500:  # another try, or another node, may succeed
            raise http.client.HTTPException(json.loads(text)["message"])
        if response.status != 200:
            raise Refused(json.loads(text)["message"])
        return json.loads(text) if question else None


def check(nodes, question):
    """The answer of the first node that gives one, else None. Other nodes would refuse the same question."""
    for node in list(nodes):
        try:
            return node.check(question)
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(f"{node.address}: {explain(error, node.tls)}", flush=True)
            nodes.append(nodes.pop(0))  # the next payment begins with a node that answers


def explain(error, tls):
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate is not of the CA in {tls}/ca.pem ({error.verify_message})"
    if isinstance(error, ssl.SSLError) and "ALERT" in str(error.reason):
        return f"it refuses the certificate {tls}/tls.pem, which may be revoked, expired or of another CA, or have too many connections"
    if isinstance(error, ssl.SSLError) and error.reason == "KEY_VALUES_MISMATCH":
        return f"{tls}/tls.key is not the key of {tls}/tls.pem"
    return str(error)


def describe(answer):
    if answer is None:  # no answer is never an allow
        return "step_up, because no node has answered"
    text = f"{answer['advice']}, response code {answer.get('responseCode')}, decision {answer.get('decisionId')}"
    if answer.get("settlement"):  # whatever the advice is
        text += f"; the payee's money: {answer['settlement']}"
    if answer.get("payerWarning"):
        text += f"; tell the payer: {answer['payerWarning']}"
    if answer.get("stale"):
        text += "; the node has lost touch with the others"
    if answer.get("unenforced"):
        text += "; your institution is not in production yet or is suspended: ignore this answer"
    return text


def main():
    tls, addresses = sys.argv[1], sys.argv[2:]
    nodes = [Node(address, tls) for address in addresses]
    for line in sys.stdin:
        transaction, fen, merchant = line.split()
        question = {
            "payment": {"transactionId": transaction, "amount": int(fen), "currency": "CNY"},
            "subjects": [{"role": "payee", "kind": "merchant", "value": merchant}],
        }
        try:
            verdict = describe(check(nodes, question))
        except Refused as error:
            verdict = f"step_up, because the node refuses the question: {error}"
        print(f"{transaction}: {verdict}", flush=True)


if __name__ == "__main__":
    main()
