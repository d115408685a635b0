# A hub and a bank run two nodes each behind NAT, and the bank sends checks through HAProxy while the quorum is
# lost. Each machine is a network namespace, and this script's own namespace is the router.
if [ -z "${IS_ISOLATED:-}" ]; then
  IS_ISOLATED=true exec unshare --map-root-user --net --mount bash "$0"
fi
. "${BASH_SOURCE%/*}/lib.sh"
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export PYTHONPATH=$DOCS/../sdk/python PYTHONDONTWRITEBYTECODE=1
on_this_machine() { sed -E "s#/var/lib/risknet#$work/root&#g"; }

# The hub's network is 10.0/16, and the bank's 10.1/16. Only translated connections to the page's ports cross
# between them, and the bank cannot reach its own public addresses.
mount -t tmpfs tmpfs /run
echo 1 > /proc/sys/net/ipv4/ip_forward
nft -f - << END
table ip router {
  chain inbound { type nat hook prerouting priority -100; }
  chain outbound { type nat hook postrouting priority 100; }
  chain firewall {
    type filter hook forward priority 0; policy drop
    ct state established accept
    ip saddr 10.1.0.0/16 ip daddr 10.1.0.0/16 ct status dnat drop
    ip saddr 10.1.0.0/16 ip daddr 10.1.0.0/16 accept
    ct status dnat tcp dport 7000-7003 accept
  }
}
END
mkdir bin hosts
for machine in n1=10.0.0.1 n2=10.0.0.2 hub=10.0.0.3 n4=10.1.0.4 n5=10.1.0.5 office=10.1.0.6; do
  name=${machine%=*} inner=${machine#*=} public=192.0.2.${machine##*.}
  ip netns add $name
  ip link add to-$name up type veth peer name eth0 netns $name
  ip address add 10.9.9.9 peer $inner dev to-$name
  ip -n $name -batch - << END
link set lo up
link set eth0 up
address add $inner peer 10.9.9.9 dev eth0
route add default via 10.9.9.9
END
  nft "add rule router inbound ip daddr $public dnat to $inner; add rule router outbound ct status dnat ip saddr $inner snat to $public"
  echo "$public $name.example" >> hosts/public
done
sed -E 's/192\.0\.2\.([45])/10.1.0.\1/; $a 10.1.0.6 risk.acme.example' hosts/public > hosts/office
tee hosts/{n1,n2,hub,n4} < hosts/public > hosts/n5

# Programs run on $MACHINE, with its /etc/hosts.
for name in risknet python3 haproxy curl; do
  cat > bin/$name << END
#!/bin/sh
exec nsenter --net="/run/netns/\$MACHINE" unshare --mount \\
  sh -c 'mount --bind "$work/hosts/\$MACHINE" /etc/hosts && exec "\$@"' - "$(type -P $name)" "\$@"
END
  chmod +x bin/$name
done
export PATH=$work/bin:$PATH MACHINE=hub

hear() { heard="--yes --fingerprint $(sed -n 's/^fingerprint.*: //p' "$said")"; }
never_says() { ! grep -- "$1" "$said" || fail "the output has: $1"; }
listens_everywhere() { says 'will listen on all interfaces (:7001, :7002, :7003)'; }
acme() { MACHINE=office RISKNET_PROFILE=acme/profile/profile.yaml "$@"; }
start() { RISKNET_NODE_LISTEN_PROBE=:7005 MACHINE=$1 systemctl restart "risknet@$1"; }
readyz() { acme curl -s -w '%{http_code}\n' --cacert ca.pem --cert acme/payments/tls.pem --key acme/payments/tls.key "https://$1.example:7003/readyz"; }

# sign DIR [OLD=NEW...] signs the request that was just made. approve [OLD=NEW...] and unpack DIR finish it.
sign() {
  hear
  page hub/admit#sign-the-certificates 1 request.txt="$1/request.txt $heard" "${@:2}"
}
approve() { page hub/admit#approve 1 "--out=$heard --out" "$@"; }
unpack() {
  hear
  RISKNET_PROFILE='' page deploy/join#join-with-the-hubs-response 1 "acme=$1 $heard"
}
unvetted="--vetted 'licence seen, file 2026/17'="

MACHINE=n1 page hub/found#start-a-node 1 'risknet node run=: ' \
  '--dir founding=--dir founding --raft n1.example:7001 --api n1.example:7002 --http n1.example:7003'
listens_everywhere
cd founding
export RISKNET_PROFILE=$PWD/hub.yaml
mv n1 "$nodes"
MACHINE=n1 RISKNET_NODE_LISTEN_API=192.0.2.1:7002 refused command risknet node run --config "$nodes/n1/node.yaml"
says 'cannot assign requested address.*Behind NAT'
start n1
eventually risknet cluster wait --voters 1

# A name that resolves to the machine's own address stays in node.yaml.
MACHINE=office run risknet network new --name other --dir other --raft risk.acme.example:1 --api 10.1.0.6:2 --http 10.1.0.6:3
never_says 'all interfaces'
grep 'raft: risk.acme.example:1' other/n1/node.yaml
never_says loopback

# Debian gives a machine's own name a loopback address.
echo '127.0.1.1 debian.example' >> ../hosts/office
MACHINE=office run risknet network new --name debian --dir debian --raft debian.example:1 --api debian.example:2 --http debian.example:3
says 127.0.1.1

MACHINE=n4 RISKNET_PROFILE='' page deploy/firewall#nat 1
sign acme
says 'acme-1 10.1.0.4 n4.example risk.acme.example'
approve
says 'acme-1 10.1.0.4 n4.example risk.acme.example'
MACHINE=n4 unpack acme
listens_everywhere
mv acme/node "$nodes/n4"
start n4
eventually prints ^200 readyz n4
page hub/admit#admission-stages 1
eventually risknet cluster wait
page hub/admit#admission-stages 2 '--draft signed.draft='
page hub/admit#admission-stages 4 '--draft live.draft='
eventually risknet cluster wait
echo 0102/4711 | acme risknet list import --kind merchant --only-here deny -

acme page deploy/firewall#nat 2
sign acme-2 acme-1=acme-2
approve "$unvetted"
MACHINE=n5 unpack acme-2
listens_everywhere
mv acme-2 "$nodes/n5"
start n5

for host in n1.example n1; do
  acme page deploy/firewall#nat 2 acme-2=posing-$host n5=n7 10.1.0.5=$host
  sign posing-$host acme-1=acme-3
  refused risknet institution approve signed.txt --out answer.txt $heard
  says "$host belongs to the node n1 of hub"
done

# A renewal keeps the inner hosts, which the checks below depend on.
acme page deploy/join#request-more-nodes-and-certificates 3 acme/node=/var/lib/risknet/n4
sign /var/lib/risknet/n4 '--node acme-1='
approve "$unvetted"
says 'acme-1 10.1.0.4 n4.example risk.acme.example'
MACHINE=n4 unpack /var/lib/risknet/n4
run risknet ca issue --role node --institution acme --name acme-1 --host n4.example --out forgetful
says 'previous certificate also included 10.1.0.4, risk.acme.example;'

invite page hub/found#add-two-voters 1 /media/ca/=
MACHINE=n2 page hub/found#add-two-voters 2 < "$work/token"
listens_everywhere
joined

# The second node still resolves its sibling to the public address. Each message names that cause.
names_the_cause() {
  eventually prints "$@"
  says 'record host names'
  never_says 'restore a backup'
}
names_the_cause 'cannot reach acme-1 at n4.example:7002' readyz n5
names_the_cause 'first copy: it cannot reach acme-1' node_log n5
names_the_cause 'acme-2 is missing .* cannot sync with acme-1' acme risknet --endpoint n5.example:7002 status
names_the_cause 'acme-2 is new' acme risknet --endpoint n5.example:7002 inbox tail
tee ../hosts/n4 < ../hosts/office > ../hosts/n5
eventually prints ^200 readyz n5
eventually risknet cluster wait --voters 2

# decides HOST STALE ADVICE checks the blocked merchant and another one, on enough connections to meet both nodes.
cat > check.py << 'END'
import sys, uuid
from risknet import Client, Payment, payee
host, stale, clean = sys.argv[1:]
for merchant, advice in 2 * [("0102/4711", "deny")] + 2 * [("0102/4712", clean)]:
    with Client(mode="enforce", nodes=[host + ":7003"], tls="acme/payments", deadline=60) as client:
        r = client.check(Payment(uuid.uuid4().hex, 9900, "CNY", [payee("merchant", merchant)]))
    assert f"{r.status} {r.stale} {r.advice}" == f"answered {stale} {advice}", r
END
decides() { eventually acme python3 check.py "$@"; }
is_marked() { grep "Server $1 is " haproxy.log | tail -n 1 | grep " is $2"; }

page deploy/firewall#load-balancers 1
acme page deploy/firewall#load-balancers 2 'haproxy.cfg=haproxy.cfg > haproxy.log 2>&1 &'
decides 10.1.0.5 False allow
decides risk.acme.example False allow

# Without a quorum, both nodes decide from their last good copy.
crash n1
crash n2
decides risk.acme.example False allow

# A short limit stands in for the 24 hours. HAProxy avoids one stale node, but uses one if both are stale.
make_stale() {
  RISKNET_NODE_STALE_MAX_AGE=5s start "$1"
  eventually prints '^not ready: the view' readyz "$1"
  decides "$1.example" True step_up
  eventually is_marked "ready/$2" DOWN
}
make_stale n4 acme-1
decides risk.acme.example False allow
make_stale n5 acme-2
decides risk.acme.example True step_up
crash n4
decides risk.acme.example True step_up

# The recovered voter keeps its public address.
MACHINE=n1 run risknet cluster recover --config "$nodes/n1/node.yaml" --yes
never_says 'node move'
all_typed deploy/firewall
