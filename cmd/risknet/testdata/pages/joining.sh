# Four persons, each with a home folder, found a network and take an institution to its first report.
. "${BASH_SOURCE%/*}/lib.sh"

# at WHO goes to a home folder, with its profile and agent.
at() {
  cd "$work/$1"
  export HOME=$PWD RISKNET_PROFILE=$PWD/profile.yaml SSH_AUTH_SOCK=$work/$1.agent
  [ -e profile.yaml ] || unset RISKNET_PROFILE
}

offline=(unshare --net)
"${offline[@]}" true || offline=()
[ ${#offline[@]} != 0 ] || echo "no network namespace can be made here, so the CA stays online"

# A person types the fingerprint that was last heard. With $killed, the command is first killed at many moments.
risknet() {
  local program=("$(type -P risknet)") after
  case "$1 ${2:-}" in
    "node run") exec risknet "$@" ;;
    "sign "*) set -- "$@" --yes ;;
    "ca sign" | "institution approve" | "institution join") set -- "$@" --yes --fingerprint "$heard" ;;
  esac
  [ "$1 ${2:-}" != "ca sign" ] || program=("${offline[@]}" "${program[@]}")
  for after in ${killed:-}; do
    ! timeout --signal KILL "$after" "${program[@]}" "$@" > /dev/null || break
  done
  "${program[@]}" "$@"
}
moments=$(seq 0.02 0.004 0.3)
hear() { heard=$(sed -n 's/^fingerprint.*: //p' "$said"); }
changed() { sed '4 y/ABCDEFGHIJKLMNOPQRSTUVWXYZ/BCDEFGHIJKLMNOPQRSTUVWXYZA/' "$1" > changed.txt; }
bea_signs() { (cp "$1.draft" ../bea && at bea && page hub/admit#admission-stages 3 signed="$1"); }
counts() { [ "$(risknet institution list -o json | jq length) $(risknet cluster status -o json | jq length)" = "$1" ]; }

first_node
page hub/found#distribute-the-keys 1
cd "$work"
mv founding/signer-1 ann && mv founding/signer-2 bea && mv founding/signer-3 safe && mv founding ca
mkdir applicant stranger
${protect_keys:-}

at applicant
page deploy/join#send-a-request 1
says 'only the hub may see'
hear && request=$heard
page deploy/join#send-a-request 1
says "$request"
cp acme/request.txt ../ca

at ca
changed request.txt
refused risknet ca sign changed.txt --institution acme --node acme-1 --out signed.txt
heard='' refused risknet ca sign request.txt --institution acme --node acme-1 --out signed.txt
says 'fingerprint: required'
page hub/admit#sign-the-certificates 1
cp signed.txt request.txt ../ann && cp signed.txt ../bea
risknet ca sign request.txt --institution other --node other-1 --out ../ann/renamed.txt

at ann
refused risknet institution approve request.txt --vetted seen --out answer.txt
says 'contains no certificates yet'
refused risknet institution approve signed.txt --out answer.txt
says 'vetted: required'
counts '1 1'
killed=$moments page hub/admit#approve 1
says 'the token key and every listing, on node'
refused risknet institution approve renamed.txt --vetted seen --out renamed.answer
says 'already approved with a different name'
prints 'acme is not live yet, and is waiting for its own' risknet status
run risknet institution approve signed.txt --out answer.txt
hear && answer=$heard
cp answer.txt ../applicant && cp answer.txt ../stranger

# A stranger can neither open the answer, nor get the name, nor pass off his request as acme's.
at stranger
page deploy/join#send-a-request 1 n4=n6
hear && stranger=$heard
heard=$answer refused risknet institution join answer.txt --dir acme
says 'does not match the request'
at ca
heard=$request refused risknet ca sign ../stranger/acme/request.txt --institution acme --node acme-9 --out stranger.txt
says 'does not match this file'
risknet ca sign ../stranger/acme/request.txt --institution acme --node acme-9 --out ../bea/stranger.txt
at bea
refused risknet institution approve stranger.txt --vetted seen --out answer.txt
says 'from another request'

at applicant
heard=$answer
changed answer.txt
refused risknet institution join changed.txt --dir acme
(at ann && risknet cluster remove --node acme-1 --yes)
refused risknet institution join answer.txt --dir acme
says 'has since removed node'
(at ann && heard=$request run risknet institution approve signed.txt --out answer.txt)
says 'this node was removed from the network'
[ ! -e acme/node/tls.pem ]
killed=$moments page deploy/join#join-with-the-hubs-response 1
page deploy/join#start-the-node 1 'node.yaml=node.yaml 2> node.log & first=$!'
acme() { (at applicant && risknet --profile acme/profile/profile.yaml "$@"); }
eventually prints 'is waiting for the hub to start' acme status

at bea
heard=$stranger refused risknet institution approve stranger.txt --vetted seen --out answer.txt
says 'may have the same name'

at ann
prints 'next: risknet institution advance --reporter acme --to sandbox' risknet status
refused risknet institution advance --reporter acme --to sandbox --comment 'Acme is ready'
page hub/admit#admission-stages 1
risknet cluster wait
page hub/admit#admission-stages 2
bea_signs signed
page hub/admit#admission-stages 4
bea_signs live
page hub/admit#purposes 1
bea_signs purposes
risknet cluster wait
risknet audit monitor --once
grep ' acme$' ../bea/openings.txt

at applicant
page deploy/join#start-the-node 2
says '^step_up'
acme audit monitor --once

# The first complaint needs no setup, and each of the hub's signers can read it.
at ann
risknet list add --kind merchant 0102/4800 --code 12
risknet cluster wait
listing=$(risknet list get --kind merchant 0102/4800 -o json | jq -r '.listings[0].id')
eventually prints '"listed":true' acme list get --kind merchant 0102/4800 -o json
acme complaint open --listing "$listing" --ground wrong_facts --note 'The shop was sold.'
eventually prints complaints_passed risknet inbox tail -o ndjson
risknet complaint take
complaint=$(risknet complaint list -o ndjson | jq -r .id)
at bea
prints 'The shop was sold' risknet complaint show "$complaint"
eventually acme complaint show "$complaint"
says 'The shop was sold'

# The other signer answers the same request, which changes nothing.
at bea
heard=$request run risknet institution approve signed.txt --vetted again --out ../applicant/answer.txt
hear
(at applicant && page deploy/join#join-with-the-hubs-response 1)
counts '2 2'

# later NUMBER DIR [FLAG...] takes a later request up to the approval, and answered DIR finishes it.
later() {
  at applicant
  RISKNET_PROFILE=acme/profile/profile.yaml page deploy/join#request-more-nodes-and-certificates "$1"
  hear
  at ca
  refused risknet ca sign "../applicant/$2/request.txt" --institution hub "${@:3}" --out signed.txt
  risknet ca sign "../applicant/$2/request.txt" --institution acme "${@:3}" --out ../bea/signed.txt
  at bea
}
answered() {
  run risknet institution approve signed.txt --out ../applicant/answer.txt
  hear
  at applicant
  risknet institution join answer.txt --dir "$1"
}
later 1 acme-2 --node acme-2
answered acme-2
risknet node run --config acme-2/node.yaml 2> second.log &
later 2 cases --role hub
refused risknet institution approve signed.txt --out answer.txt
says 'is not allowed a certificate with the role hub'
later 2 cases
answered cases
[ ! -e cases/token.keys ]
[ "$(find . -name '*.sealing-key')" = ./acme/profile/acme.sealing-key ]
before=$(cat acme/node/tls.pem)
later 3 acme/node
answered acme/node
[ "$before" != "$(cat acme/node/tls.pem)" ]
acme cluster wait
for folder in cases acme/payments; do
  fetch $folder/{ca.pem,tls.pem,tls.key} n4.example:7003/readyz
done

# Commands go on at the second node.
kill -9 "$first"
acme status
acme list add --kind merchant 0102/4712 --code 12
prints '^step_up' acme check --subject payee.merchant=0102/4712
echo 0102/4712 > merchants.txt
prints step_up acme check --kind merchant --file merchants.txt
acme decision list
acme list export

at ann
risknet institution suspend --reporter acme --draft suspend.draft
bea_signs suspend
later 2 cases
refused risknet institution approve signed.txt --out answer.txt
says 'suspended, so its requests cannot be approved'

cd "$work"
[ -z "$(grep -rl 'PRIVATE KEY' ann bea ca applicant safe "$nodes/n1" | xargs sha256sum | cut -c 1-64 | sort | uniq -d)" ] || fail 'two files have the same key'
refused grep -r 'licence seen' "$nodes/n1" applicant
all_typed deploy/join hub/admit
