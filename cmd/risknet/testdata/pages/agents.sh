# joining.sh with each hub key in an agent of its own, and the CA's key in SoftHSM behind a third.
softhsm2-util() { command softhsm2-util "$@" --pin 'not a secret' --so-pin 'not a secret'; }

start_agent() {
  at "$1"
  ssh-agent -D -a "$SSH_AUTH_SOCK" > /dev/null 2>&1 3>&- &
  eventually test -S "$SSH_AUTH_SOCK"
}

move_keys_into_agents() {
  mkdir ca/tokens
  echo "directories.tokendir = $work/ca/tokens" > softhsm2.conf
  printf '#!/bin/sh\necho not a secret\n' > askpass && chmod +x askpass && ./askpass > passphrase
  export SOFTHSM2_CONF=$work/softhsm2.conf SSH_ASKPASS=$work/askpass SSH_ASKPASS_REQUIRE=force
  for who in ann bea; do
    start_agent $who
    RISKNET_PASSPHRASE_FILE=$work/passphrase page operate/keys#set-a-passphrase 1
    risknet status
    refused risknet draft list
    says 'needs a passphrase'
    RISKNET_PASSPHRASE_FILE=$work/passphrase risknet draft list
    page operate/keys#use-ssh-agent 1
    risknet draft list
    ssh-add -L > signing.key
  done
  SSH_AUTH_SOCK=$work/ann.agent refused risknet draft list
  says 'does not have the key'
  start_agent ca
  page operate/keys#store-the-ca-key-in-an-hsm-pkcs11 1
  mv ca.pub ca.key
}

protect_keys=move_keys_into_agents
. "${BASH_SOURCE%/*}/joining.sh"
