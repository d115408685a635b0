"""Runs what the chart renders, as Kubernetes would. The caller has its own network and mount namespaces."""

import ipaddress
import os
import shutil
import socket
import subprocess
import threading
import time
from contextlib import suppress
from http.client import HTTPConnection
from pathlib import Path

import yaml

CHART = Path(__file__).resolve().parent.parent
ADDRESSES = ipaddress.ip_network("10.9.1.0/24").hosts()


def sh(script):
    return subprocess.run(["bash", "-ec", script], check=True, stdout=subprocess.PIPE, text=True).stdout


def until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def render(name, values):
    Path("values.yaml").write_text(yaml.dump({"image": "risknet:test", "secret": name, **values}))
    sh(f"helm lint --strict {CHART} -f values.yaml >&2")
    sh(f"helm template {name} {CHART} -f values.yaml > rendered.yaml")
    sh("kubernetes-validate --strict rendered.yaml >&2")
    return {item["kind"]: item for item in yaml.safe_load_all(Path("rendered.yaml").read_text())}


def background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def pipe(source, target):
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class Pod:
    def __init__(self, name, secret, values):
        self.home = Path(f"pod-{name}")
        self.rendered = render(name, values)
        self.spec = self.rendered["StatefulSet"]["spec"]["template"]["spec"]
        self.container = self.spec["containers"][0]
        self.service = self.rendered["Service"]["spec"]
        self.mount(Path(secret))

    def mount(self, secret):
        root, group = self.home / "root", self.spec["securityContext"]["fsGroup"]
        sh(f"install -D $(which risknet) {root}/usr/bin/risknet; mkdir {root}/proc")
        for mount in self.container["volumeMounts"]:
            volume = self.home / mount["name"]
            sh(f"mkdir -p {root}{mount['mountPath']}; install -d -g {group} -m 2775 {volume}")
            (volume / "lost+found").mkdir(0o700)
        keys = shutil.copytree(secret, self.home / "keys/..data")
        keys.chmod(0o755)
        for name, text in self.rendered.get("ConfigMap", {}).get("data", {}).items():
            (keys / name).write_text(text)
        for file in keys.iterdir():
            os.chown(file, 0, group)
            file.chmod(self.spec["volumes"][0]["projected"]["defaultMode"])
            (keys.parent / file.name).symlink_to(f"..data/{file.name}")
        assert self.container["securityContext"]["readOnlyRootFilesystem"]
        sh(f"mount --bind -o ro {root} {root}; mount -t proc proc {root}/proc")
        for mount in self.container["volumeMounts"]:
            mode = "ro" if mount.get("readOnly") else "rw"
            sh(f"mount --bind -o {mode} {self.home / mount['name']} {root}{mount['mountPath']}")

    def start(self):
        """Each start has a new address."""
        self.ip = ip = str(next(ADDRESSES))
        sh(f"""ip netns add {ip}
            ip link add v{ip} up master pods type veth peer name eth0 netns {ip}
            ip -n {ip} address add {ip}/16 dev eth0; ip -n {ip} link set eth0 up""")
        env = {v["name"]: v.get("value", ip).replace("$(POD_IP)", ip) for v in self.container["env"]}
        env |= {"PATH": os.environ["PATH"], "RISKNET_NODE_PORT": "tcp://10.9.0.2:7001"}
        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        jail = ["ip", "netns", "exec", ip, "chroot", f"--userspec={user}", self.home / "root"]
        self.process = subprocess.Popen(jail + self.container["command"], env=env)

    def kill(self):
        self.process.kill()
        self.process.wait()
        sh(f"ip netns delete {self.ip}")

    def probe(self, kind):
        assert self.process.poll() is None, "the pod has ended"
        probe = self.container[kind + "Probe"]
        with suppress(OSError):
            connection = HTTPConnection(self.ip, probe["httpGet"]["port"], timeout=probe["timeoutSeconds"])
            connection.request("GET", probe["httpGet"]["path"])
            return connection.getresponse().status == 200
        return False

    def open_service(self):
        address = self.service["loadBalancerIP"]
        sh(f"ip address add {address}/16 dev pods")
        for port in self.service["ports"]:
            background(self.accept, socket.create_server((address, port["port"])), port["targetPort"])

    def accept(self, listener, port):
        while True:
            background(self.relay, listener.accept()[0], port)

    def relay(self, caller, port):
        with caller, suppress(OSError), socket.create_connection((self.ip, port)) as pod:
            if self.service["publishNotReadyAddresses"] or self.probe("readiness"):
                background(pipe, pod, caller)
                pipe(caller, pod)
