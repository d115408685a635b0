# A network loses two voters, then all three, and then recovers from a backup that is too old.
. "${BASH_SOURCE%/*}/lib.sh"
found_network
agree() { risknet cluster wait --voters 3; }
lose() {
  for node in "$@"; do crash "$node"; done
  for node in "$@"; do rm -r "$nodes/$node"/{data/state,data/raft,anchor}; done
}
report member-1 203.0.113.7 203.0.113.8
as member-1 risknet override put --kind ip --advice deny --expires 30d --comment 'fraud ring, case 17' 198.51.100.0/24
agree

crash n2
crash n3
page operate/majority#recover-from-a-surviving-voter 1
before=$(risknet cluster recover --config "$nodes/n1/node.yaml" -o json | jq .listings)
page operate/majority#recover-from-a-surviving-voter 2
risknet cluster wait --node n1 -o json | jq -e ".[0].listings == $before"
page operate/majority#recover-from-a-surviving-voter 3
page operate/majority#recover-from-a-surviving-voter 3 n2=n3
agree

risknet node backup --shared-only last.backup
lose n1 n2 n3
page operate/majority#no-voter-is-left 1
page operate/majority#recover-from-a-surviving-voter 2
systemctl start risknet@n2
systemctl start risknet@n3
agree
listed hub 203.0.113.7
answers member-1 198.51.100.9 '"advice":"deny"'

rm last.backup
risknet node backup --shared-only last.backup
report member-2 203.0.113.99
lose n1 n2
page operate/majority#no-voter-is-left 1
page operate/majority#recover-from-a-surviving-voter 2 '--yes=--yes --without-it'
systemctl start risknet@n2
eventually prints 'n3 .*holds more than the network' risknet cluster status
page operate/majority#a-node-that-holds-more-than-the-network 1
agree
as member-2 page operate/majority#a-node-that-holds-more-than-the-network 2
agree
listed hub 203.0.113.99

all_typed operate/majority
