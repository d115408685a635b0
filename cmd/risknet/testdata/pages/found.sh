# The hub founds a network and watches it. A member's node joins, and a small institution connects through a host.
. "${BASH_SOURCE%/*}/lib.sh"

first_node
for node in n2 n3; do
  invite page hub/found#add-two-voters 1 /media/ca/= n2=$node
  page hub/found#add-two-voters 2 n2=$node < "$work/token"
  joined
  [ $node != n2 ] || host_key=$(printed_log_key)
done
page hub/found#add-two-voters 3
risknet policy show | grep -x 'trust: 200'
report hub 203.0.113.7

page operate/monitor#monitor-your-nodes 1
page operate/monitor#prometheus 1
prometheus=$(here /etc/prometheus/risknet)
risknet ca issue --request "$prometheus/request.pem" --out for-prometheus
cp for-prometheus/tls.pem ca.pem "$prometheus"
fetch "$prometheus"/{ca.pem,tls.pem,tls.key} n2.example:7003/metrics | grep '^risknet_ready 1'
if [ -n "${PORTS:-}" ]; then
  # .ci/installing types these.
  skip operate/monitor#prometheus 2
  skip operate/monitor#prometheus 3
else
  page operate/monitor#prometheus 2
  sed -i 's/n1.example:7003/&\n          - n2.example:7003\n          - n3.example:7003/' /etc/prometheus/prometheus.yml
  page operate/monitor#prometheus 3
  eventually prints n3.example:7003 promtool query instant http://127.0.0.1:9090 'risknet_ready == 1'
fi

# An empty volume is as good as a new folder.
runuser -u risknet -- mkdir -p "$nodes/n4/lost+found"
invite page hub/found#add-two-voters 1 /media/ca/= n2=n4 'hub --voter=member-3'
page hub/found#add-two-voters 2 n2=n4 < "$work/token"
joined
risknet cluster wait
risknet --endpoint "$(here n4.example:7002)" check --subject ip=203.0.113.7 -o json | grep '"listed":true'
risknet cluster remove --node n4
systemctl stop risknet@n4

page deploy/hosted#onboard-the-institution 1
page deploy/hosted#onboard-the-institution 2
small=$(sed -n 's/^reporter: //p' "$said")
page deploy/hosted#as-a-guest 1 REPORTER="$small"
page deploy/hosted#as-a-guest 2 REPORTER="$small" LOG_KEY="$host_key"
risknet cluster wait --voters 3
page deploy/hosted#as-a-guest 3
says '^allow '
refused as small risknet inbox tail
says 'node of your own'

invite page deploy/hosted#with-a-dedicated-node 1
page deploy/hosted#with-a-dedicated-node 2 REPORTER="$small" < "$work/token"
joined
page deploy/hosted#as-a-guest 2 REPORTER="$small" LOG_KEY="$(printed_log_key)" n2.example:700=small.example:701
risknet cluster wait
page deploy/hosted#with-a-dedicated-node 3
listed small 203.0.113.7
as small risknet hold list
for who in hub small; do
  as $who risknet key seal --out $who.seal
  echo "sealing_keys: [$who.seal]" >> $who.yaml
done
as small risknet report close --none "$(date -d '2 days ago' +%F)"

all_typed operate/monitor deploy/hosted
