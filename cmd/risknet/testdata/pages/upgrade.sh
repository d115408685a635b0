# A network of a release, whose program is $OLDER, is upgraded and raised to $PROTOCOL.
. "${BASH_SOURCE%/*}/lib.sh"
newer=$(type -P risknet)
mkdir bin
ln -s "$OLDER" bin/risknet
PATH=$PWD/bin:$PATH
apt-get() { ln -sf "$newer" "$work/bin/risknet"; }
found_network
report member-1 203.0.113.7 203.0.113.8

page operate/upgrade#upgrade-the-nodes 1
for node in n3 n2 n1; do page operate/upgrade#upgrade-the-nodes 2 n2=$node; done

# A node can go back until the protocol is raised.
program=$OLDER systemctl restart risknet@n3
risknet cluster wait --voters 3
page operate/upgrade#upgrade-the-nodes 2 n2=n3

if risknet cluster protocol -o json | jq -e ".protocol < $PROTOCOL"; then
  page operate/upgrade#raise-the-protocol-version 1
else
  skip operate/upgrade#raise-the-protocol-version 1 # TestRaiseReleasedData runs the command on older networks
fi
risknet cluster protocol -o json | jq -e ".protocol == $PROTOCOL"
report member-1 203.0.113.7 203.0.113.8
listed member-2 203.0.113.7
page operate/upgrade#publish-the-new-starter-rules 1
as member-1 risknet bench check --mode client --rate 100 --hits 0 --duration 5s

all_typed operate/upgrade
