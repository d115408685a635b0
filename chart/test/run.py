"""The test that docs/deploy/kubernetes.md describes. .ci/chart starts it."""

import json
import os
import subprocess

from pod import Pod, render, sh, until


def risknet(arguments):
    return json.loads(sh(f"risknet -o json {arguments}"))


def addresses(host):
    return f"--raft {host}:7001 --api {host}:7002 --http {host}:7003"


def join(folder, request, sign="", approve=""):
    heard = "--yes --fingerprint " + risknet(f"institution request --dir {folder} {request}")["fingerprint"]
    ca = "--ca hub/ca.pem --ca-key hub/ca.key"
    risknet(f"ca sign {folder}/request.txt {ca} --institution acme {sign} --out signed {heard}")
    answer = risknet(f"institution approve signed {approve} --out answer {heard}")
    risknet(f"institution join answer --dir {folder} --fingerprint {answer['fingerprint']}")


def await_ready(pod):
    def is_ready():
        assert pod.probe("liveness")
        return pod.probe("readiness")

    until(lambda: pod.probe("liveness"))
    until(is_ready)


def start_hub():
    return subprocess.Popen(["risknet", "node", "run", "--config", "hub/n1/node.yaml"])


def advice(merchant):
    return risknet(f"{ACME} check --subject payee.merchant={merchant}")["advice"]


ACME = "--profile acme/profile/profile.yaml"
os.environ["RISKNET_PROFILE"] = "hub/hub.yaml"
render("named", {"address": "n4.example", "storage": {"class": "fast"}, "env": {"TZ": "Asia/Shanghai"}})
render("team", {"role": "desk", "desk": {"people": {"url": "https://desk.example"}}})
sh("mount -t tmpfs tmpfs /run; ip link set lo up")
sh("ip link add pods address 02:00:00:00:00:01 up type bridge; ip address add 10.9.0.1/16 dev pods")
risknet(f"network new --name risk.example --dir hub {addresses('10.9.0.1')}")
hub = start_hub()
risknet("cluster wait --voters 1")

join("acme", f"--name acme {addresses('10.9.0.2')}", "--node acme-1", "--vetted seen --voter")
join("second", f"{ACME} {addresses('10.9.0.3')}", "--node acme-2", "--voter")
first = Pod("acme-1", "acme/node", {"address": "10.9.0.2", "backupClaim": "backups"})
second = Pod("acme-2", "second", {"address": "10.9.0.3"})
for node in first, second:
    node.start()
    until(lambda node=node: node.probe("liveness"))
    assert not node.probe("readiness")
    node.open_service()
for node in first, second:  # a new node waits for its institution's other nodes
    await_ready(node)
risknet("cluster wait --voters 3")
for stage in "sandbox", "shadow", "signed --purposes transaction_screening", "live":
    risknet(f"institution advance --reporter acme --to {stage}")
print("ok: two pods wait, catch up and vote")

first.kill()
first.start()
await_ready(first)
hub.kill()
risknet(f"{ACME} list add --kind merchant 0102/4711")
assert advice("0102/4711") == "step_up"
hub = start_hub()
risknet("cluster wait --voters 3")
print("ok: with a new address, the pods elect a leader without the hub")

first.kill()
sh(f"rm -r {first.home}/data/node")
first.start()
await_ready(first)
risknet("cluster wait --voters 3")
assert advice("0102/4711") == "step_up"
print("ok: a pod stays alive while it rebuilds")

join("desk", f"{ACME} --program desk --host 10.9.0.4")
sh("cp acme/profile/profile.yaml desk; risknet key new --out desk/signing.key")
risknet(f"{ACME} key add --key desk/signing.key")
settings = {
    "profile": "profile.yaml",
    "tls": {"certificate": "tls.pem", "key": "tls.key"},
    "programs": {"allow": [{"name": "payments", "daily_limit": 1000}]},
}
desk = Pod("desk", "desk", {"role": "desk", "address": "10.9.0.4", "desk": settings})
desk.start()
desk.open_service()
await_ready(desk)
report = json.dumps({"key": "1", "code": 12, "subjects": [{"kind": "merchant", "value": "0102/4712"}]})
sh(f"""cd acme/payments; curl -sSf --noproxy '*' --cacert ca.pem --cert tls.pem --key tls.key \
    --json '{report}' https://10.9.0.4:8444/risknet.v1.Desk/Report""")
until(lambda: advice("0102/4712") == "step_up")
print("ok: a desk takes a report")
