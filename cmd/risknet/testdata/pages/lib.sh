# The scripts in this directory type the commands of the manual's pages for operators, and assert what
# the pages promise. TestOperatorPages runs them with stand-ins for a real machine, and
# .ci/installing runs those that start services against a real systemd.
#
#   DOCS    the manual's directory
#   PORTS   the first of 1,000 free ports, for the stand-ins; without it, the machine is real
set -Eeuo pipefail
work=$PWD
said=$work/said
: > "$said"
: > "$work/typed"
trap 'echo "FAILED: ${BASH_SOURCE[0]##*/}:$LINENO: $BASH_COMMAND; lines of the callers: ${BASH_LINENO[*]}" >&3' ERR
exec 3>&2

# blocks PAGE prints "LINE ANCHOR NUMBER FILE" for each block of commands, and for each block that names
# a file. NUMBER counts these blocks under one heading.
blocks() {
  awk '
    /^```/ { open = !open; if (open && ($1 == "```sh" || NF == 2)) print NR + 1, anchor, ++count, $2; next }
    !open && /^#+ / { anchor = tolower($0); sub(/^#+ /, "", anchor); gsub(/[^a-z0-9 _-]/, "", anchor); gsub(/ /, "-", anchor); count = 0 }
  ' "$DOCS/$1.md"
}

# page PAGE#ANCHOR NUMBER [OLD=NEW...] types a block, or saves it if it names a file. It first replaces
# each OLD, such as a placeholder. The output is kept in $said.
page() {
  local _page=${1%#*} _line _file _text _pair
  read -r _line _ _ _file < <(blocks "$_page" | grep " ${1#*#} $2 ")
  _text=$(sed -n "$_line,\$ { /^\`\`\`/q; p; }" "$DOCS/$_page.md")
  for _pair in "${@:3}"; do
    _text=${_text//"${_pair%%=*}"/"${_pair#*=}"}
  done
  _text=$(on_this_machine <<< "$_text")
  echo "$_page $_line" >> "$work/typed"
  if [ -n "$_file" ]; then
    echo "$_text" > "$_file"
    return
  fi
  eval "$_text" > "$said" 2>&1
  printf -- '--- block %s %s\n%s\n--- end\n' "$_page" "$_line" "$(cat "$said")"
}

# skip PAGE#ANCHOR NUMBER counts a block as typed. The caller says who types it.
skip() { blocks "${1%#*}" | grep " ${1#*#} $2 " | sed "s| .*||; s|^|${1%#*} |" >> "$work/typed"; }

# all_typed PAGE... fails if a block of these pages was not typed.
all_typed() {
  local name line
  for name in "$@"; do
    for line in $(blocks "$name" | cut -d ' ' -f 1); do
      grep -qx "$name $line" "$work/typed" || fail "no script types $name.md:$line"
    done
  done
}

fail() {
  echo "$1" >&3
  return 1
}

# says PATTERN fails unless the last block or run printed the pattern.
says() { grep -q -- "$1" "$said" || fail "the output lacks: $1"; }
run() { "$@" > "$said" 2>&1; }
refused() { if run "$@"; then fail "was not refused: $*"; fi; }

# eventually COMMAND... repeats a command until it succeeds. The caller's deadline ends it.
eventually() { until run "$@"; do sleep 0.2; done; }
prints() { { "${@:2}" 2>&1 || true; } | grep -- "$1"; }

# as WHO COMMAND... runs a command with the profile WHO.yaml in $profiles.
as() { RISKNET_PROFILE=$profiles/$1.yaml "${@:2}"; }
value() { sed -n "s/^$2: //p" "$profiles/$1.yaml"; }
report() { printf '%s\n' "${@:2}" | as "$1" risknet list import --kind ip -; }
answers() { as "$1" risknet check --subject "ip=$2" -o json | grep -- "$3"; }
listed() { answers "$1" "$2" '"listed":true'; }

# risknet answers yes for the reader, where a command would ask at a terminal.
risknet() {
  case " $* " in
    # These run in the background. Without exec, a signal would end only their subshell.
    *" node run "*) exec risknet "$@" ;;
    *" node invite "*) exec risknet "$@" --yes ;;
    *" --yes "*) command risknet "$@" ;;
    *" ca issue --request "* | *" ca revoke "* | *" epoch open "* | *" epoch close "* | *" --agree "* | \
      *" key retire --reporter "* | *" cluster remove "* | *" --raise "* | *" institution suspend "* | *" list lives "* | *" sign "* | \
      *" rules add "* | *" rules off "* | *" rules rollback "* | *" rules brake off "* | *" policy set "* | *" policy rollback "*)
      command risknet "$@" --yes
      ;;
    *) command risknet "$@" ;;
  esac
}

# invite COMMAND... starts an invitation, and waits for its token. joined waits for its end.
invite() {
  : > "$work/invitation"
  said=$work/invitation "$@" &
  invitation=$!
  until grep -m 1 '^risknet-join' "$work/invitation" > "$work/token"; do
    kill -0 "$invitation" || fail "$(cat "$work/invitation")"
    sleep 0.1
  done
}
joined() { wait "$invitation"; }

if [ -n "${PORTS:-}" ]; then
  . "${BASH_SOURCE%/*}/standins.sh"
else
  on_this_machine() { cat; }
  nodes=/var/lib/risknet
  units() { systemctl list-units --all --plain --no-legend 'risknet@*' | cut -d ' ' -f 1; }
  node_log() { journalctl --no-pager --output cat --unit "risknet@$1"; }
fi
here() { on_this_machine <<< "$1"; }
backups=$(here /srv/backups)

# crash NODE ends a node without warning, and keeps it down.
crash() {
  systemctl kill --signal KILL "risknet@$1"
  systemctl stop "risknet@$1"
}

finish() {
  local code=$? unit plan
  trap - ERR
  set +e
  if [ $code != 0 ]; then
    tail -n 40 "$said"
    for unit in $(units); do
      unit=${unit#risknet@}
      node_log "${unit%.service}" | tail -n 8
    done
  fi >&3 2>&3
  for unit in $(units); do
    systemctl stop "$unit"
  done
  kill $(jobs -p) 2> /dev/null
  for plan in "$work"/*/testnet.json; do
    [ ! -e "$plan" ] || risknet testnet down --dir "${plan%/*}"
  done
  exit $code
}
trap finish EXIT

# test_network starts the tutorials' network, for pages that need no service.
test_network() {
  risknet testnet up --dir net --nodes 3
  profiles=$PWD/net/profiles
  export RISKNET_PROFILE=$profiles/hub.yaml
}

# first_node creates a network at its final address, starts n1 as a service, and enters the hub's directory.
# The CA's key stays there. onenode.sh takes the longer way of the page.
first_node() {
  page hub/found#start-a-node 1 'risknet node run=: ' \
    '--dir founding=--dir founding --raft n1.example:7001 --api n1.example:7002 --http n1.example:7003'
  cd founding
  profiles=$PWD
  export RISKNET_PROFILE=$PWD/hub.yaml
  page hub/found#restart-as-a-service 1
}

# found_network founds a network of services, in which n1 is the hub's, n2 is member-1's and n3 is member-2's.
found_network() {
  first_node
  add_member member-1 n2
  add_member member-2 n3
  risknet cluster wait --voters 3
}

# add_member NAME NODE admits an institution with a voter, and writes its profile.
add_member() {
  risknet ca issue --role member --institution "$1" --name "$1" --out "$1"
  risknet key new --out "$1/signing.key"
  risknet institution admit --name "$1" --reporter-key "$1/signing.key.pub" -o json > admitted.json
  jq -r '"\(.reporter) \(.salt) \(.name)"' admitted.json >> openings.txt
  invite page hub/found#add-two-voters 1 /media/ca/= n2="$2" "institution hub=institution $1"
  page hub/found#add-two-voters 2 n2="$2" < "$work/token"
  joined
  on_this_machine > "$1.yaml" << END
endpoint: $2.example:7002
http: $2.example:7003
log_key: $(printed_log_key)
network: $(value hub network)
ca: ca.pem
institution: $1
certificate: $1/tls.pem
key: $1/tls.key
reporter: $(jq -r .reporter admitted.json)
signing_key: $1/signing.key
END
}

printed_log_key() { sed -n 's/^log key for profiles: //p' "$said"; }
fetch() { curl -sf --noproxy '*' --cacert "$1" --cert "$2" --key "$3" "https://$(here "$4")"; }
