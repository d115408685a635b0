# All voters are lost, and the nodes without a vote have more than the backup. See operate/majority.
. "${BASH_SOURCE%/*}/lib.sh"
risknet testnet up --dir net --nodes 5 --voters 3
profiles=$PWD/net/profiles
export RISKNET_PROFILE=$profiles/hub.yaml

risknet node backup --shared-only last.backup
report member-1 203.0.113.7
risknet cluster wait --voters 3
for node in n1 n2 n3; do
  risknet testnet kill --dir net --node $node
  rm -r net/nodes/$node/{data/state,data/raft,anchor}
done
page operate/majority#no-voter-is-left 1 /var/lib/risknet=net/nodes
refused risknet cluster recover --config net/nodes/n1/node.yaml --yes
risknet cluster recover --config net/nodes/n1/node.yaml --fetch-from n4 --yes
for node in n1 n2 n3; do risknet testnet restart --dir net --node $node; done
risknet cluster wait --voters 3
listed hub 203.0.113.7

risknet testnet add --dir net
risknet cluster wait
listed member-5 203.0.113.7
