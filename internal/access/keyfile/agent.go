package keyfile

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"encoding/asn1"
	"errors"
	"io"
	"math/big"
	"net"
	"os"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/risknet/risknet/internal/problem"
)

// agentTimeout leaves a person time to confirm a signature.
const agentTimeout = time.Minute

// maxAgentMessage is what fits into OpenSSH's largest request, beside the key.
const maxAgentMessage = 256<<10 - 1<<10

// agentKey is a crypto.MessageSigner. Each call connects anew, so the agent may be restarted.
type agentKey struct{ public crypto.PublicKey }

func (k agentKey) Public() crypto.PublicKey { return k.public }

func (k agentKey) call(use func(agent.Agent, ssh.PublicKey) error) error {
	public, err := ssh.NewPublicKey(k.public)
	if err != nil {
		return err
	}
	conn, err := net.Dial("unix", os.Getenv("SSH_AUTH_SOCK"))
	if err != nil {
		return problem.Errorf("no ssh-agent responds at SSH_AUTH_SOCK")
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(agentTimeout))
	return use(agent.NewClient(conn), public)
}

func (k agentKey) find() error {
	return k.call(func(a agent.Agent, public ssh.PublicKey) error {
		keys, err := a.List()
		if err != nil || slices.ContainsFunc(keys, func(key *agent.Key) bool { return bytes.Equal(key.Blob, public.Marshal()) }) {
			return err
		}
		return problem.Errorf("the ssh-agent does not have the key %s", ssh.FingerprintSHA256(public))
	})
}

func (agentKey) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("an ssh-agent signs messages, not digests")
}

// SignMessage uses the hash that belongs to the key's curve, as X.509 does.
func (k agentKey) SignMessage(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	var signature *ssh.Signature
	err := k.call(func(a agent.Agent, public ssh.PublicKey) (err error) {
		if signature, err = a.Sign(public, message); err != nil {
			return err
		}
		return public.Verify(message, signature)
	})
	if err != nil && len(message) > maxAgentMessage {
		return nil, problem.Errorf("key: the data exceeds the 256 KiB that an ssh-agent can sign; save a draft with --draft FILE and send that file to the second signer, or unset SSH_AUTH_SOCK to use the key's passphrase")
	}
	if err != nil {
		return nil, problem.Errorf("key: the ssh-agent failed to sign (%w); run ssh-add -l to check that it has the key and is not locked", err)
	}
	if _, isECDSA := k.public.(*ecdsa.PublicKey); !isECDSA {
		return signature.Blob, nil
	}
	var numbers struct{ R, S *big.Int }
	if err := ssh.Unmarshal(signature.Blob, &numbers); err != nil {
		return nil, err
	}
	return asn1.Marshal(numbers)
}
