# The hub opens a product to an acquirer, and makes the month's report.
. "${BASH_SOURCE%/*}/lib.sh"
test_network
cd "$profiles"
# Unlike the hub of a real network, that of a test network starts without a sealing key.
risknet key seal --out hub.seal
echo 'sealing_keys: [hub.seal]' >> hub.yaml

page hub/products#request-and-grant-a-product 1 acme=member-1
risknet cluster wait
as member-1 page hub/products#request-and-grant-a-product 2
page hub/products#request-and-grant-a-product 3
page hub/products#request-and-grant-a-product 4
says '^yes'
page hub/products#add-a-product 1

day=$(date -d '2 days ago' +%F)
cat > settled.csv << END
transaction_id,time,amount,currency,rail,channel,payer_country,result
T-1,$day 09:30:00,1250,CNY,unionpay,mini_program,,success
T-2,$day 10:02:11,9900,CNY,netsunion,app,,success
T-3,$day 10:05:40,5000,CNY,,qr_static,TH,success
T-4,$day 11:00:00,7700,CNY,unionpay,pos,,declined
END
as member-1 page hub/report#close-days-and-generate-the-report 1 profile.yaml=member-1.yaml
as member-1 page hub/report#close-days-and-generate-the-report 2
page hub/report#totals-since-launch 1
page hub/report#totals-since-launch 2 2026-09-30=2025-09-30
page hub/report#close-days-and-generate-the-report 3 2026-11="${day%-*}"
grep -q 小程序 month.html

all_typed hub/products hub/report
