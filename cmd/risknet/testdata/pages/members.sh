# An institution is admitted, reports a subject, and leaves.
. "${BASH_SOURCE%/*}/lib.sh"
test_network
report member-1 203.0.113.7 203.0.113.8
acme() { risknet --profile acme/teller.yaml "$@"; }

# Scripts of earlier releases admit it with these commands. joining.sh has the manual's way.
risknet node invite --ca net/ca.pem --ca-key net/ca.key --name acme-1 --institution acme --yes > token &
until [ -s token ]; do sleep 0.1; done
risknet node join --token - --dir acme --raft 127.0.0.1:14001 --api 127.0.0.1:14002 --http 127.0.0.1:14003 -o json < token > joined.json
wait
risknet key new --out acme/reports.key
risknet ca request --institution acme --name teller --out acme/teller
risknet ca issue --ca net/ca.pem --ca-key net/ca.key --request acme/teller/request.pem --out acme/teller --yes
risknet institution apply --name acme --reporter-key acme/reports.key.pub --draft acme.json
risknet institution apply --cosign acme.json --name acme --signing-key acme/reports.key
risknet institution apply --send acme.json -o json > admitted.json
reporter=$(jq -r .reporter admitted.json)
salt=$(jq -r .salt admitted.json)
echo "$reporter $salt acme" >> net/profiles/openings.txt
risknet institution advance --reporter $reporter --to vetted --comment 'licence seen'
risknet institution advance --reporter $reporter --to sandbox
risknet institution conformance --publish
echo "reporter: $reporter" >> acme/node.yaml
risknet node run --config acme/node.yaml 2> acme/node.log &
acme=$!
risknet cluster wait --node acme-1
cat > acme/teller.yaml <<END
endpoint: 127.0.0.1:14002
http: 127.0.0.1:14003
log_key: $(jq -r .log_key joined.json)
network: $(sed -n 's/^network: //p' net/profiles/hub.yaml)
outbox: outbox.ndjson
ca: ca.pem
certificate: teller/tls.pem
key: teller/tls.key
institution: acme
reporter: $reporter
signing_key: reports.key
END
risknet --profile acme/teller.yaml institution conformance --report acme/conformance.json
risknet --endpoint 127.0.0.1:14002 institution conformance --report conformance.json
risknet institution advance --reporter $reporter --to shadow --node acme-1 --salt $salt --proof conformance.json
risknet --profile acme/teller.yaml check --subject ip=203.0.113.7 -o json | grep '"enforced":false'
risknet institution advance --reporter $reporter --to signed --node acme-1 --salt $salt --purposes transaction_screening
risknet institution advance --reporter $reporter --to live
risknet --profile acme/teller.yaml audit monitor --once
echo 203.0.113.99 | risknet --profile acme/teller.yaml list import --kind ip -
risknet --profile acme/teller.yaml check --subject ip=203.0.113.99 -o json | grep '"listed":true' | grep -v '"enforced":false'

listing=$(risknet list get --kind ip 203.0.113.99 -o json | jq -r '.listings[0].id')
risknet cluster wait
risknet list suspend "$listing"
answers hub 203.0.113.99 '"listed":false'
risknet list resume "$listing"
page desk/listings#suspend-a-listing 1 LISTING="$listing"
acme feedback --listing "$listing" --action hold_funds
eventually prints '"taken":{"hold_funds":1}' risknet list get --kind ip 203.0.113.99 -o json
page desk/listings#limit-how-long-listings-last 1
page desk/listings#protect-a-subject 1
risknet protect end "$(risknet protect list -o json | jq -r '.[0].id')" --note 'moved to another bank'

risknet list find --reporter member-1 --code 99 --ends-before 2099-01-02
risknet list find --state suspended,review_due --kind merchant --limit 20 -o json
risknet list export --reporter member-1 --changed-since 2026-01-31

# A payment gets an alert when its payee is listed, and another when that listing is lifted.
alert_after() { as member-1 risknet alerts tail --follow --count 1 --after "$@"; }
seen=$(as member-1 risknet alerts tail -o json | jq '[.[].cursor, 0] | max')
as member-1 risknet check --subject payee.phone=13800138000 --transaction-id T-1 --amount 9900 --currency CNY
echo 13800138000 | risknet list import --kind phone -
alert_after "$seen" -o json > alerts.json
jq -e '.[0] | .what == "listed" and .transaction_id == "T-1" and .advice_then == "allow"' alerts.json
risknet list lift --kind phone 13800138000
alert_after "$(jq '.[0].cursor' alerts.json)" | grep 'lifted  T-1'

page hub/leave#suspend-the-institution 1
risknet institution advance --reporter "$reporter" --to live
risknet institution advance --reporter "$reporter" --to quarantined --comment 'licence withdrawn'
page hub/leave#suspend-the-institution 1
risknet cluster wait --node acme-1
acme check --subject ip=203.0.113.99 -o json | grep '"enforced":false'
page hub/leave#revoke-its-access 1
risknet cluster status -o json | jq -e 'all(.name != "acme-1")'
risknet cluster status 2>&1 | { ! grep 'Still to do'; }

all_typed hub/leave
