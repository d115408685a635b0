#!/usr/bin/env bash
# Asks risknet before each authorization, with curl and jq.
#
#     echo T-1 9900 0102/4711 | bash check.sh TLS NODE [NODE]
#
# TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
# institution (listen.http). Each line of the input is a payment: transaction id, amount in fen,
# merchant. docs/integrate/ says what else to send, and what each answer asks of you.
set -u
tls=$1 nodes=("${@:2}")

ask() { # NODE QUESTION
  curl --silent --show-error --max-time 1 --noproxy '*' \
    --cacert "$tls/ca.pem" --cert "$tls/tls.pem" --key "$tls/tls.key" \
    --header 'Content-Type: application/json' --data "$2" "https://$1/risknet.v1.Checks/Check" 2>&1
}

verdict() { # ANSWER; fails if another node may have a better one
  jq --raw-output --exit-status 'if .advice then "\(.advice), response code \(.responseCode), decision \(.decisionId)"
      + if .settlement then "; the payee\u0027s money: \(.settlement)" else "" end
      + if .payerWarning then "; tell the payer: \(.payerWarning)" else "" end
      + if .stale then "; the node has lost touch with the others" else "" end
      + if .unenforced then "; your institution is not in production yet or is suspended: ignore this answer" else "" end
    elif .code == "invalid_argument" or .code == "permission_denied" then "step_up, because the node refuses the question: \(.message)"
    else empty end' <<< "$1" 2> /dev/null
}

explain() { # what curl or the node has said
  case $1 in
    *"alert"*) echo "it refuses the certificate $tls/tls.pem, which may be revoked, expired or of another CA, or have too many connections" ;;
    *) echo "$1" ;;
  esac
}

while read -r transaction fen merchant; do
  question=$(jq --null-input --arg transaction "$transaction" --argjson fen "$fen" --arg merchant "$merchant" '{
    payment: {transactionId: $transaction, amount: $fen, currency: "CNY"},
    subjects: [{role: "payee", kind: "merchant", value: $merchant}]}')
  for node in "${nodes[@]}"; do
    answer=$(ask "$node" "$question")
    said=$(verdict "$answer") && break
    said="step_up, because no node has answered" # no answer is never an allow
    echo "$node: $(explain "$answer")"
  done
  echo "$transaction: $said"
done
