# Nodes are backed up, damaged, restored, replaced and moved.
. "${BASH_SOURCE%/*}/lib.sh"
found_network
agree() { risknet cluster wait --voters 3; }
denied() { answers member-1 198.51.100.9 '"advice":"deny"'; }
logged() { eventually prints "$2" node_log "$1"; }
report member-1 203.0.113.7
as member-1 risknet override put --kind ip --advice deny --expires 30d --comment 'fraud ring, case 17' 198.51.100.0/24
denied

page operate/backup#automatic-backups 1
agree
eventually ls "$backups"/n2/may-prune
eventually risknet node restore --verify "$backups/n2"
page operate/backup#automatic-backups 2
as member-1 page operate/backup#manual-backups 1
risknet node restore --verify n2-backups/
risknet node restore --verify n2.backup

# No backup is overwritten, each institution saves only its own node, and a damaged backup is refused.
refused as member-1 risknet node backup n2.backup
refused risknet --endpoint "$(here n2.example:7002)" node backup foreign.backup
damage() { printf damaged | dd of="$1" bs=1 seek=$(($(stat -c %s "$1") / 2)) conv=notrunc status=none; }
cp n2.backup bad.backup
damage bad.backup
refused risknet node restore --verify bad.backup

report member-1 203.0.113.9
page operate/replace#restore-the-shared-state-too 1
agree
listed member-1 203.0.113.9

crash n2
rm -r "$nodes/n2/data"
page operate/replace#the-disk-is-lost 2
listed member-1 203.0.113.9
denied
eventually prints restored as member-1 risknet inbox tail
as member-1 page operate/replace#the-disk-is-lost 3 ENTRY="$(as member-1 risknet inbox tail -o ndjson | jq -r 'select(.loss).id')"

crash n2
mv "$nodes/n2" n2-lost
invite page operate/replace#the-keys-are-lost-too 1
page operate/replace#the-keys-are-lost-too 2 < "$work/token"
joined
key=$(printed_log_key)
page operate/replace#the-disk-is-lost 2
listed member-1 203.0.113.9
denied
risknet --endpoint "$(here n2.example:7002)" cluster status -o json | jq -e --arg key "$key" '.[] | select(.name == "n2") | .log_key == $key and .api != null and .http != null'

systemctl stop risknet@n3
sed -i "s/$(here n3.example:7001)/$(here n3.example:7011)/" "$nodes/n3/node.yaml"
page operate/replace#move-a-node 1
systemctl start risknet@n3
agree

# An old copy of the data directory is moved aside.
systemctl stop risknet@n3
cp -a "$nodes/n3/data" copy
systemctl start risknet@n3
report member-1 203.0.113.10
agree
systemctl stop risknet@n3
rm -r "$nodes/n3/data"
mv copy "$nodes/n3/data"
systemctl start risknet@n3
agree
listed member-2 203.0.113.10
logged n3 'the data directory cannot be trusted'
ls -d "$nodes"/n3/data/aside-*

# A node repairs a damaged file and a lost anchor by itself.
systemctl stop risknet@n3
damage "$(find "$nodes/n3/data/state" -name '*.sst' -print -quit)"
systemctl start risknet@n3
agree
logged n3 'cannot be trusted: .*damaged'
systemctl stop risknet@n3
rm -r "$nodes/n3/anchor"
systemctl start risknet@n3
agree
logged n3 'cannot be trusted: the anchor is missing'
listed member-2 203.0.113.7

# With a reserve above the free space, a disk counts as full. The node answers, and the others go on.
cp "$nodes/n3/node.yaml" n3.yaml
printf 'disk:\n  reserve: %s\n' $(($(df --output=avail -B1 "$nodes" | tail -n 1) * 2)) >> "$nodes/n3/node.yaml"
systemctl restart risknet@n3
logged n3 'the disk of this node is nearly full'
eventually listed member-2 203.0.113.7
report hub 203.0.113.11
risknet cluster status -o json | jq -e '.[] | select(.name == "n3") | .lag > 0'
listed member-2 203.0.113.7
cat n3.yaml > "$nodes/n3/node.yaml"
systemctl restart risknet@n3
agree

# A node that hangs is shown as down, and catches up.
systemctl kill --signal STOP risknet@n3
report member-1 203.0.113.12
risknet cluster status -o json | jq -e '.[] | select(.name == "n3") | .role == "down"'
systemctl kill --signal CONT risknet@n3
agree

as member-2 risknet node backup n3-backups/
mv "$nodes/n3/data" lost-data
eventually prints 'the data directory of this node is gone' risknet cluster status
page operate/replace#the-disk-is-lost 2 /srv/backups/n2=n3-backups n2=n3

skip operate/replace#the-disk-is-lost 1 # lostdisk.sh types it
all_typed operate/backup operate/replace
