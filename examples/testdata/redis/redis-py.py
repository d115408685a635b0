"""redis-py as it comes: python3 redis-py.py URL [TLS]"""
import json
import sys

import redis

url, *tls = sys.argv[1:]
files = {"ssl_ca_certs": f"{tls[0]}/ca.pem", "ssl_certfile": f"{tls[0]}/tls.pem", "ssl_keyfile": f"{tls[0]}/tls.key"} if tls else {}
client = redis.Redis.from_url(url, **files)


def show(name, lookup):
    """Prints the answers, or the message of the exception."""
    try:
        print(name, *lookup())
    except redis.RedisError as error:
        print(name, "throws", error)


show("unreadable", lambda: [int(client.sismember("risk:ip", "x"))])
show("unlisted", lambda: [int(client.sismember("risk:ip", "198.51.100.1"))])
show("listed", lambda: [int(client.sismember("risk:ip", "203.0.113.9"))])
show("many", lambda: client.smismember("risk:ip", ["203.0.113.9", "198.51.100.1"]))
pipeline = client.pipeline()  # between MULTI and EXEC
pipeline.sismember("risk:ip", "203.0.113.9").sismember("risk:ip", "198.51.100.1")
show("transaction", lambda: map(int, pipeline.execute()))
show("check", lambda: [json.loads(client.execute_command("RISK.CHECK", "payer.ip=203.0.113.9"))["advice"]])
