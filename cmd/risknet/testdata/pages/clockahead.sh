# The voters stamp a command while their clocks are ahead, and the hub follows operate/faults.
#
#   VOTERS  the number of voters, which are the hub's
#   AHEAD   how far their clocks are ahead
. "${BASH_SOURCE%/*}/lib.sh"
voters=$(seq -f 'n%g' "$VOTERS")
first=n$((VOTERS + 1))
second=n$((VOTERS + 2))
risknet testnet up --dir net --nodes $((VOTERS + 2)) --voters "$VOTERS" --institutions "$(printf 'hub,%.0s' $voters)member-1,member-2"
profiles=$PWD/net/profiles
export RISKNET_PROFILE=$profiles/hub.yaml
each() { for node in "${@:2}"; do risknet testnet "$1" --dir net --node "$node"; done; }
alarms() { as "$1" risknet status -o json | jq -r '.. | .alarms? // empty | .[]'; }

report member-1 203.0.113.1
risknet node backup backups/
before=$(echo backups/*.json)
report member-2 203.0.113.2
risknet cluster wait --voters "$VOTERS"

# The voters trust their wrong clocks. The members are away, and their clocks stay right.
each stop "$first" "$second"
for node in "$first" "$second"; do cp "net/nodes/$node/data/clock.json" "$node.json"; done
risknet testnet later --dir net --by "$AHEAD"
report hub 203.0.113.3
risknet node backup backups/
each stop $voters
rm net/nodes/*/fault.sock.ahead net/profiles/clock.ahead
for node in "$first" "$second"; do cp "$node.json" "net/nodes/$node/data/clock.json"; done

# All clocks are right again. The members cannot become ready, so nothing waits for them.
for node in $voters "$first" "$second"; do
  risknet node run --config "net/nodes/$node/node.yaml" > "$node.log" 2>&1 &
  eval "pid_$node=$!"
done
stop() { for node in "$@"; do pid=pid_$node; kill "${!pid}"; wait "${!pid}"; done; }
eventually prints 'faults.md#the-ledgers-time-is-ahead' alarms hub
eventually prints "rejects the leader's timestamp" alarms member-1
refused report hub 203.0.113.4
says "the ledger's time is ahead"
refused as member-1 risknet list add --kind ip 203.0.113.5 --code 12 --here deny --yes
answers member-1 203.0.113.5 '"advice":"deny"'

stop $voters
page operate/faults#the-ledgers-time-is-ahead 1 /var/lib/risknet=net/nodes BACKUP="$before" n4="$first" \
  'systemctl stop risknet@n1=:' 'chown -R risknet:=:' 'systemctl start risknet@n1=each restart n1'
for node in $(seq -f 'n%g' 2 "$VOTERS"); do
  risknet node rejoin --config "net/nodes/$node/node.yaml" --yes
  each restart "$node"
done
risknet cluster wait --voters "$VOTERS"

report hub 203.0.113.4
for who in hub member-1 member-2; do
  for address in 203.0.113.4 203.0.113.1 203.0.113.2; do eventually listed "$who" "$address"; done
  if alarms "$who" | grep clock; then fail "$who still has a clock alarm"; fi
done
all_typed operate/faults
