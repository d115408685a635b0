package joining

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// Applicant is the directory in which a request is made, and its answer is unpacked.
type Applicant string

const (
	answerKeyFile  = "answer.key"
	signingKeyFile = "signing.key"
	outboxFile     = "outbox.ndjson"
)

// Path returns the path of a file in the directory.
func (a Applicant) Path(names ...string) string {
	return filepath.Join(append([]string{string(a)}, names...)...)
}

// RequestPath returns the path of the file for the hub.
func (a Applicant) RequestPath() string { return a.Path("request.txt") }

// Credentials are the keys that exist before a request.
type Credentials struct {
	Signer     *tls.Certificate // signs a later request
	SigningKey string           // the file of a new institution's key; empty for a new key
}

// Request makes the keys and the request. The same wish gives the same request again.
func (a Applicant) Request(wish Wish, with Credentials) (*Request, error) {
	if err := wish.validate(); err != nil {
		return nil, err
	}
	earlier, _ := ReadRequest(a.RequestPath())
	if earlier != nil && reflect.DeepEqual(earlier.Wish, wish) && (with.Signer == nil || with.Signer.Leaf.Equal(earlier.signer)) {
		return earlier, nil
	}
	if wish.Kind != Renewal && (earlier != nil || a.hasCertificate(wish.Kind)) {
		return nil, problem.Errorf("dir: %s already contains another request or a certificate; specify a new directory", string(a))
	}
	body := requestBody{Wish: wish}
	if err := a.makeKeys(&body, with.SigningKey); err != nil {
		return nil, err
	}
	text, err := body.sign(with.Signer)
	if err != nil {
		return nil, err
	}
	r, err := ParseRequest(text)
	if err != nil {
		return nil, err
	}
	return r, durable.ReplaceFile(a.RequestPath(), text)
}

func (a Applicant) hasCertificate(kind Kind) bool {
	return slices.ContainsFunc(kind.folders(), func(folder string) bool { return exists(a.Path(folder, "tls.pem")) })
}

// makeKeys keeps the keys of an interrupted run.
func (a Applicant) makeKeys(body *requestBody, signingKey string) (err error) {
	if body.Kind == NewInstitution {
		if body.SigningKey, err = a.makeSigningKey(signingKey); err != nil {
			return fmt.Errorf("signing-key: %w", err)
		}
	}
	for _, folder := range body.Kind.folders() {
		csr, err := makeTLSKey(a.Path(folder, "tls.key"))
		if err != nil {
			return err
		}
		body.CSRs = append(body.CSRs, csr)
	}
	if body.Kind.HasNode() {
		if err := create(a.logKeyPath(body.Kind), newEd25519PEM()); err != nil {
			return err
		}
		key, err := identity.LoadSigningKey(a.logKeyPath(body.Kind))
		if err != nil {
			return err
		}
		body.LogKey = key.Public().(ed25519.PublicKey)
		body.LogProof = ed25519.Sign(key, inDomain("log key", body.CSRs[0]))
	}
	private, public, err := sealed.NewKey()
	if err != nil {
		return err
	}
	body.AnswerKey = public
	if err := os.RemoveAll(a.RequestPath()); err != nil { // no request may outlive its key
		return err
	}
	return durable.ReplaceFile(a.Path(answerKeyFile), private)
}

func (a Applicant) logKeyPath(kind Kind) string { return a.Path(kind.folders()[0], "log.key") }

func (a Applicant) makeSigningKey(existing string) (public []byte, err error) {
	path, text := a.Path(ProfileFolder, signingKeyFile), newEd25519PEM()
	if existing != "" {
		if _, err := client.PublicKeyFromPEMFile(existing); err != nil {
			return nil, err
		}
		if text, err = os.ReadFile(existing); err != nil {
			return nil, err
		}
	}
	if err := create(path, text); err != nil {
		return nil, err
	}
	key, err := client.PublicKeyFromPEMFile(path)
	return key.Bytes[:], err
}

func newEd25519PEM() []byte {
	_, key, _ := ed25519.GenerateKey(nil) // neither call fails
	text, _ := identity.KeyPEM(key)
	return text
}

func makeTLSKey(path string) (csr []byte, err error) {
	fresh, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // neither call fails
	text, _ := identity.KeyPEM(fresh)
	if err := create(path, text); err != nil {
		return nil, err
	}
	key, err := identity.LoadKey(path)
	if err != nil {
		return nil, err
	}
	return identity.NewRequest(identity.Identity{}, key)
}

func (b requestBody) sign(signer *tls.Certificate) (text []byte, err error) {
	if signer != nil {
		b.SignedBy = signer.Leaf.Raw
	}
	var signed signedRequest
	if signed.Body, err = json.Marshal(b); err != nil {
		return nil, err
	}
	if signer != nil {
		_, hash := algorithmOf(signer.Leaf)
		signed.Signature, err = crypto.SignMessage(signer.PrivateKey.(crypto.Signer), rand.Reader, inDomain("request", signed.Body), hash)
		if err != nil {
			return nil, err
		}
	}
	raw, err := json.Marshal(signed)
	return (&Request{raw: raw}).Text(), err
}

// create writes a file, unless it exists.
func create(path string, content []byte) error {
	if exists(path) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	return durable.ReplaceFile(path, content)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
