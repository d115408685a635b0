# Stand-ins for a machine with systemd, so that the pages can be typed without root. Directories move
# below the test's directory, and port 70PP of host nK.example becomes port PORTS + KPP of the loopback.
nodes=$work/root/var/lib/risknet
mkdir -p "$nodes" "$work/services"

on_this_machine() {
  sed -E "s#(/var/lib/risknet|/srv/backups|/etc/systemd|/etc/prometheus)#$work/root\1#g
    s#small\.example#n2.example#g
    s#n([0-9])\.example:70#127.0.0.1:${PORTS%000}\1#g
    s#(hub\.example|0\.0\.0\.0):7000#127.0.0.1:$PORTS#g
    s#n[0-9]\.example#127.0.0.1#g"
}

units() { ls "$work/services" | sed -n 's/\.pid$//p'; }
node_log() { cat "$work/services/risknet@$1.log"; }
chown() { :; }
runuser() { "${@:4}"; }
install() {
  local arguments="$*"
  command install ${arguments/-o risknet -g risknet/}
}

systemctl() {
  local unit=${*: -1}
  local service=$work/services/$unit
  case $1 in
    enable | start)
      # The subshell ends at once, so that the node is no job of the script.
      (
        "${program:-$(type -P risknet)}" node run --config "$nodes/${unit#*@}/node.yaml" >> "$service.log" 2>&1 3>&- < /dev/null &
        echo $! > "$service.pid"
      )
      ;;
    kill) kill -s "$3" "$(cat "$service.pid")" ;;
    stop)
      [ -e "$service.pid" ] || return 0
      local pid
      pid=$(cat "$service.pid")
      kill "$pid" 2> /dev/null || true
      kill -s CONT "$pid" 2> /dev/null || true
      while [[ $(ps -o stat= -p "$pid") == [^Z]* ]]; do sleep 0.05; done
      rm "$service.pid"
      ;;
    restart)
      systemctl stop "$unit"
      systemctl start "$unit"
      ;;
    daemon-reload) ;;
    *) fail "no stand-in for systemctl $*" ;;
  esac
}
