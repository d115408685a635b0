# Every key and certificate of a network is replaced while it runs.
. "${BASH_SOURCE%/*}/lib.sh"
found_network
agree() { risknet cluster wait --voters 3; }
id_of() { risknet key show "$1" -o json | jq -r .id; }
except() { as "$1" risknet override put --kind ip --advice deny --expires 30d --comment 'case 17' 198.51.100.0/24; }
member=$(value member-1 reporter)
report member-1 203.0.113.7
except member-1

as member-1 page operate/keys#an-institutions-key 1
sed -i 's|member-1/signing.key|2027.key|' member-1.yaml
report member-1 203.0.113.8
as member-1 page operate/keys#an-institutions-key 2 KEY="$(id_of member-1/signing.key)"
as member-1 risknet key list -o json | jq -e 'map(.state) | sort == ["active", "retired"]'
page operate/keys#an-institutions-key 3 REPORTER="$member" KEY="$(id_of 2027.key)"
risknet key new --out new.key
page operate/keys#an-institutions-key 4 REPORTER="$member"
sed -i 's|2027.key|new.key|' member-1.yaml
agree
report member-1 203.0.113.9

page operate/keys#an-institutions-key 1 2027.key=hub/signing-4.key
sed -i 's|hub/signing-1.key|hub/signing-4.key|' hub.yaml
page operate/keys#an-institutions-key 2 KEY="$(id_of hub/signing-1.key)"

page operate/keys#the-token-key 1
cp "$nodes/n1/token.keys" .
for node in n2 n3; do grep '^2 ' token.keys >> "$nodes/$node/token.keys"; done
for node in n1 n2 n3; do
  systemctl restart risknet@$node
  agree
done
page operate/keys#the-token-key 2
refused risknet epoch close --number 1
agree
report member-1 203.0.113.{7,8,9}
except member-1
except member-2
page operate/keys#the-token-key 3
listed hub 203.0.113.7

expiry() { risknet cluster status -o json | jq -r '.[] | select(.name == "n2").certificate_expires_at'; }
renewed() { [ "$(expiry)" != "$before" ]; }
before=$(expiry)
cp "$nodes/n2/tls.pem" stolen.pem
page operate/certificates#renew-a-nodes-certificate 1
page operate/certificates#renew-a-nodes-certificate 2
eventually renewed
agree

page operate/certificates#certificates-for-programs-and-users 1
page operate/certificates#certificates-for-programs-and-users 2
teller() { fetch ca.pem signed/tls.pem teller/tls.key n2.example:7003/livez; }
teller
page operate/certificates#revoke-a-certificate 1
page operate/certificates#revoke-a-certificate 1 stolen.pem=signed/tls.pem
while teller; do sleep 0.2; done
agree

# A node accepts programs of its institution's own CA, until that CA is replaced.
own_ca() { openssl req -x509 -newkey rsa:3072 -nodes -days 3650 -subj '/CN=Programs of member-1' -keyout own-ca.key -out "$nodes/n2/programs.pem"; }
till() { fetch ca.pem till.pem till.key n2.example:7003/livez; }
own_ca
openssl req -new -newkey rsa:3072 -nodes -subj '/CN=till 7' -keyout till.key -out till.csr
openssl x509 -req -in till.csr -CA "$nodes/n2/programs.pem" -CAkey own-ca.key -CAcreateserial -days 365 -out till.pem
sed -i 's|^tls:|&\n    programs: programs.pem|' "$nodes/n2/node.yaml"
systemctl restart risknet@n2
agree
till
own_ca
while till; do sleep 0.2; done

page operate/certificates#renew-the-ca 1
trusted=(ca.pem "$nodes"/n[123]/ca.pem)
for file in "${trusted[@]}"; do cat new-ca/ca.pem >> "$file"; done
issue() { risknet ca issue --ca-key new-ca/ca.key --role "$1" --institution "$2" --name "$3" "${@:4}"; }
issue hub hub probe --out probe
for node in n1 n2 n3; do eventually fetch ca.pem probe/tls.pem probe/tls.key $node.example:7003/livez; done
for pair in hub:n1 member-1:n2 member-2:n3; do
  node=${pair#*:}
  issue node "${pair%:*}" "$node" --host "$(here "$node.example")" --out "for-$node"
  page operate/certificates#renew-a-nodes-certificate 2 n2="$node"
done
issue hub hub hub --out hub
for who in member-1 member-2; do issue member $who $who --out $who; done
for node in n1 n2 n3; do eventually fetch new-ca/ca.pem hub/tls.pem hub/tls.key $node.example:7003/livez; done
for file in "${trusted[@]}"; do cat new-ca/ca.pem > "$file"; done
agree

page operate/keys#recover-lost-hub-keys 1
for node in n2 n3; do
  cp rescue.json from-$node.json
  page operate/keys#recover-lost-hub-keys 2 n2=$node rescue.json=from-$node.json
done
page operate/keys#recover-lost-hub-keys 3

# agents.sh types these.
skip operate/keys#set-a-passphrase 1
skip operate/keys#use-ssh-agent 1
skip operate/keys#store-the-ca-key-in-an-hsm-pkcs11 1
all_typed operate/keys operate/certificates
