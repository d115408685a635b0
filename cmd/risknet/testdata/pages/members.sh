# An institution is admitted, reports a subject, and leaves.
. "${BASH_SOURCE%/*}/lib.sh"
test_network
report member-1 203.0.113.7 203.0.113.8
acme() { risknet --profile acme/teller.yaml "$@"; }

page hub/admit#admit-an-institution 1
page hub/admit#admit-an-institution 2
says '"enforced":false'
tail -n 1 "$said" | grep '"listed":true' | grep -v '"enforced":false'
page hub/admit#admit-an-institution 3
page hub/admit#purposes 1

listing=$(risknet list get --kind ip 203.0.113.99 -o json | jq -r '.listings[0].id')
risknet cluster wait
risknet list suspend "$listing"
answers hub 203.0.113.99 '"listed":false'
risknet list resume "$listing"
page hub/listings#a-listing-is-in-doubt 1 LISTING="$listing"
acme feedback --listing "$listing" --action hold_funds
eventually prints '"taken":{"hold_funds":1}' risknet list get --kind ip 203.0.113.99 -o json
page hub/listings#limit-how-long-listings-last 1
page hub/listings#protect-a-subject 1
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

page hub/leave#suspend-it 1 REPORTER="$reporter"
risknet institution advance --reporter "$reporter" --to live
risknet institution advance --reporter "$reporter" --to quarantined --comment 'licence withdrawn'
page hub/leave#suspend-it 1 REPORTER="$reporter"
risknet cluster wait --node acme-1
acme check --subject ip=203.0.113.99 -o json | grep '"enforced":false'
page hub/leave#close-its-access 1 REPORTER="$reporter"
risknet cluster status -o json | jq -e 'all(.name != "acme-1")'
prints 'acme .* has left. Still to do: replace the token key' risknet cluster status

all_typed hub/admit hub/listings hub/leave
