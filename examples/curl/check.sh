#!/usr/bin/env bash
# Asks risknet before each authorization, with curl and jq.
#
#     echo T-1 9900 0102/4711 | bash check.sh TLS NODE [NODE]
#
# TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
# institution (listen.http). Each line of the input is a payment: transaction id, amount in fen,
# merchant. With RISKNET_MODE=shadow, your own system decides. See docs/integrate/check.md.
set -u
tls=$1 nodes=("${@:2}") mode=${RISKNET_MODE:-enforce}

ask() { # NODE QUESTION
  curl --silent --show-error --max-time 1 --noproxy '*' \
    --cacert "$tls/ca.pem" --cert "$tls/tls.pem" --key "$tls/tls.key" \
    --header 'Content-Type: application/json' --data "$2" "https://$1/risknet.v1.Checks/Check" 2>&1
}

verdict() { # ANSWER; fails if another node may have a better one
  jq --raw-output --exit-status --arg mode "$mode" '
    def known: if IN("allow", "observe", "limit", "delay_settlement", "hold_funds", "deny") then . else "step_up" end;
    if .unenforced and $mode != "shadow" then "your own system decides"
    elif .advice then "\(.advice | known), response code \(.responseCode), decision \(.decisionId)"
      + if .settlement then "; the payee\u0027s money: \(.settlement)" else "" end
      + if .payerWarning then "; tell the payer: \(.payerWarning)" else "" end
      + if .stale then "; the node has lost touch with the others" else "" end
    elif .code == "invalid_argument" or .code == "permission_denied" then "step_up, because the node refuses the question: \(.message)"
    else empty end' <<< "$1" 2> /dev/null
}

explain() { # what curl or the node has said
  case $1 in
    *"alert"*) echo "it refuses the certificate $tls/tls.pem, which may be revoked, expired or of another CA, or have too many connections" ;;
    *) echo "$1" ;;
  esac
}

check() { # QUESTION; the first fresh answer, else a stale one
  local best="step_up, because no node has answered" # no answer is never an allow
  for node in "${nodes[@]}"; do
    answer=$(ask "$node" "$1")
    if said=$(verdict "$answer"); then
      best=$said
      [ "$(jq .stale <<< "$answer")" = true ] || break
    else
      echo "$node: $(explain "$answer")" >&2
    fi
  done
  echo "$best"
}

while read -r transaction fen merchant; do
  question=$(jq --null-input --arg transaction "$transaction" --argjson fen "$fen" --arg merchant "$merchant" '{
    payment: {transactionId: $transaction, amount: $fen, currency: "CNY"},
    subjects: [{role: "payee", kind: "merchant", value: $merchant}]}')
  if [ "$mode" != shadow ]; then
    echo "$transaction: $(check "$question")"
    continue
  fi
  echo "$transaction: your own system decides"
  if [ "$(jobs -pr | wc -l)" -lt 16 ]; then
    echo "$transaction would get $(check "$question")" &
  fi
done
wait
