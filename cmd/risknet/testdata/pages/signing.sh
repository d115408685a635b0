# Ann and Bea each have one key of the hub, and sign in turn.
. "${BASH_SOURCE%/*}/lib.sh"
test_network
page hub/signing#set-up-a-signers-machine 1
for person in ann bea; do
  risknet ca issue --ca net/ca.pem --ca-key net/ca.key --role hub --institution hub --name $person --out $person
  cp net/ca.pem net/profiles/openings.txt $person
  grep -E '^(endpoint|http|log_key|network|reporter):' net/profiles/hub.yaml | cat - profile.yaml > $person/profile.yaml
done
mv net/profiles/hub/signing-1.key ann/signing.key
mv net/profiles/hub/signing-2.key bea/signing.key
ann() { RISKNET_PROFILE=ann/profile.yaml "$@"; }
bea() { RISKNET_PROFILE=bea/profile.yaml "$@"; }
active() { ann risknet rules history -o json | jq -e ".[] | select(.state == \"active\").version == $1"; }

# One payment in twenty is a large fraud in a mini-program.
echo transaction_id,payee.merchant,amount,currency,channel > payments.csv
echo order_no,result > outcomes.csv
for i in $(seq 2000); do
  if [ $((i % 20)) = 0 ]; then
    echo "T-$i,0102/$((i % 97)),2600,CNY,mini_program" >> payments.csv
    echo "T-$i,confirmed_fraud" >> outcomes.csv
  else
    echo "T-$i,0102/$((i % 97)),45,CNY,app" >> payments.csv
    echo "T-$i,confirmed_good" >> outcomes.csv
  fi
done
for member in member-1 member-2; do
  as $member risknet check --file payments.csv --amounts yuan > answers
  as $member risknet decision outcome --file outcomes.csv
done
cat > rule.yaml << 'END'
id: mini-program-large
phase: [pre, in]
when: payment.channel == "mini_program" && payment.currency == "CNY" && payment.amount > 200000
advice: delay_settlement
reason: {en: "More than 2,000 yuan in a mini-program.", zh: "小程序内支付超过 2,000 元。"}
END
ann risknet rules try rule.yaml

ann page hub/signing#draft-sign-and-send 1
active 1
bea page hub/signing#draft-sign-and-send 2
says 'trial: would stop'
active 2
bea risknet rules hits
as member-1 risknet rules asked

# One person can undo a mistake, and bring back a set that was approved.
bea risknet rules off mini-program-large --hours 1
ann risknet rules rollback --from 2
ann risknet rules activate 2 --yes
active 2

ann risknet list lives --set 12=365d --draft node:
bea risknet sign "$(bea risknet draft list -o json | jq -r '.[0].file')" --send
ann risknet list lives --set 13=365d --draft lives.draft
bea risknet sign lives.draft
ann risknet draft send lives.draft --yes

ann risknet protect add --kind merchant --covers 'salaries of a hospital' --comment 'case 2026-18' --draft hospital.draft 0102/4711
refused bea risknet sign hospital.draft --subject merchant=0102/4712
bea page hub/signing#what-the-second-signer-sees 1
as auditor risknet institution names --openings bea/openings.txt

# Bea leaves. Her key is Ann's usual cosigner, but the draft goes to the spare key.
id_of() { risknet key show "$1" -o json | jq -r .id; }
cp -r net/issued .
ann page hub/signing#offboard-a-signer 1 KEY="$(id_of bea/signing.key)"
says "to be signed by key $(id_of net/profiles/hub/spare.key) "
says 'next: .* risknet ca revoke'
ann risknet sign retire.draft --key net/profiles/hub/spare.key --send
bea risknet key list -o json | jq -e 'map(.state) | sort == ["active", "active", "retired"]'
ann page hub/signing#offboard-a-signer 2 signer-2=bea
says 'hub/bea is revoked'
refused bea risknet key list

all_typed hub/signing
