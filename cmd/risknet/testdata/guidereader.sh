# Stands in for the reader of the guide in docs/start, who copies ids and answers questions.
# startguide_test.go appends the guide's commands.
set -eo pipefail
cd "$HOME"
screen=$HOME/screen

finish() {
  local code=$?
  set +e
  kill $(jobs -p) 2> /dev/null
  wait
  [ $code = 0 ] || tail -n 20 ./*.log
  exit $code
}
trap finish EXIT

last_printed_id() { grep -Eo "$1 [0-9a-f]{32}" "$screen" | tail -n 1 | cut -d ' ' -f 2; }
last_fingerprint() { sed -n 's/^fingerprint.*: \([0-9-]*\).*/\1/p' "$screen" | tail -n 1; }
on_screen() { command "$@" 2>&1 | tee -a "$screen"; }

# A reader is slower than a node that finishes founding the network or loads its counters.
await_ready_node() {
  local tls=founding/payments
  await curl --silent --fail --noproxy '*' --cacert $tls/ca.pem --cert $tls/tls.pem --key $tls/tls.key \
    https://127.0.0.1:14103/readyz > /dev/null
}

# A reader is also slower than the replication between the two nodes.
await_same_ledger() {
  [ -z "${acme:-}" ] || RISKNET_PROFILE=founding/hub.yaml command risknet cluster wait > /dev/null 2>&1
}

risknet() {
  case "$1 $2" in 'check '* | 'complaint answer') await_same_ledger ;; esac
  case "$1 $2" in
    # Without exec, a signal would end only the background subshell.
    'node run') exec risknet "$@" ;;
    'ca sign' | 'institution approve' | 'institution join')
      printf '%s\ny\n' "$(last_fingerprint)" | on_screen terminal risknet "$@"
      ;;
    'institution request' | 'decision show' | 'complaint open') on_screen risknet "$@" ;;
    # A question here would swallow the next pasted line.
    'list add' | 'complaint answer') terminal risknet "$@" < /dev/null ;;
    'cluster wait')
      await_ready_node
      command risknet "$@"
      ;;
    *) command risknet "$@" ;;
  esac
}
