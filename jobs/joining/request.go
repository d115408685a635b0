// Package joining has the request and the answer by which an institution gets into a network, and later gets
// a node or a certificate. docs/hub/admit.md has the steps.
//
// All ids are derived from the request. So any step can be repeated, also by another person at the hub,
// without making a second institution or node.
package joining

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"regexp"
	"sync"
	"unicode"
	"unicode/utf8"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/risk"
)

// Kind says what a request asks for.
type Kind string

// The values of Kind.
const (
	NewInstitution Kind = "institution"
	NewNode        Kind = "node"
	NewProgram     Kind = "program"
	Renewal        Kind = "renewal"
)

// The folders of a new institution. The last two are also the names in their certificates.
const (
	NodeFolder     = "node"
	ProfileFolder  = "profile"
	PaymentsFolder = "payments"
)

// folders returns where each key of a request lies. A node's is the first.
func (k Kind) folders() []string {
	if k == NewInstitution {
		return []string{NodeFolder, ProfileFolder, PaymentsFolder}
	}
	return []string{"."}
}

// HasNode reports whether the answer registers a node, and has the token keys.
func (k Kind) HasNode() bool { return k == NewInstitution || k == NewNode }

// Wish is the part of a request that the applicant types.
type Wish struct {
	Kind        Kind     `json:"kind"`
	Institution string   `json:"institution"`
	Raft        string   `json:"raft,omitempty"`
	API         string   `json:"api,omitempty"`
	HTTP        string   `json:"http,omitempty"`
	Program     string   `json:"program,omitempty"`
	Hosts       []string `json:"hosts,omitempty"`  // a server's hosts, or a node's inner ones
	Renews      []byte   `json:"renews,omitempty"` // a certificate in DER
}

type requestBody struct {
	Wish
	CSRs       [][]byte `json:"csrs"` // one for each folder
	LogKey     []byte   `json:"log_key,omitempty"`
	LogProof   []byte   `json:"log_proof,omitempty"`
	SigningKey []byte   `json:"signing_key,omitempty"`
	AnswerKey  []byte   `json:"answer_key"`          // never published, so only holders of the request know its ids
	SignedBy   []byte   `json:"signed_by,omitempty"` // a certificate in DER, unless the institution is new
}

type signedRequest struct {
	Body      []byte `json:"body"`
	Signature []byte `json:"signature,omitempty"`
}

// Request is a valid request file.
type Request struct {
	requestBody
	// Certificates are those that the CA has added.
	Certificates []*x509.Certificate

	raw             []byte
	keys            []*identity.Request
	signer, renewed *x509.Certificate
}

const (
	requestBlock     = "RISKNET REQUEST"
	answerBlock      = "RISKNET ANSWER"
	certificateBlock = "CERTIFICATE"
)

var errDamaged = problem.Errorf("is damaged, or was created by a newer release; ask for the file again")

// ReadRequest reads a request, with or without the CA's certificates.
func ReadRequest(path string) (*Request, error) {
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if err != nil {
		return nil, fmt.Errorf("request: %s: %w", path, err)
	}
	r, err := ParseRequest(text)
	if err != nil {
		return nil, fmt.Errorf("request: %s: %w", path, err)
	}
	return r, nil
}

// ParseRequest verifies all that needs neither the CA nor the network.
func ParseRequest(text []byte) (*Request, error) {
	block, rest := pem.Decode(text)
	if block == nil || block.Type != requestBlock {
		return nil, problem.Errorf("contains no complete request; specify the file created by risknet institution request")
	}
	r, signed := &Request{raw: block.Bytes}, signedRequest{}
	if decode(r.raw, &signed) != nil || decode(signed.Body, &r.requestBody) != nil || !r.readKeys() || !r.readSigner(signed) {
		return nil, errDamaged
	}
	var err error
	if r.Certificates, err = parseCertificates(rest); err != nil {
		return nil, errDamaged
	}
	return r, r.validate()
}

func decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// readKeys verifies that the applicant has the keys. The application proves that of the signing key.
func (r *Request) readKeys() bool {
	for _, csr := range r.CSRs {
		key, err := identity.ParseRequest(csr)
		if err != nil {
			return false
		}
		r.keys = append(r.keys, key)
	}
	switch {
	case len(r.keys) != len(r.Kind.folders()), len(r.AnswerKey) != 32:
		return false
	case r.Kind == NewInstitution && len(r.SigningKey) != ed25519.PublicKeySize:
		return false
	case r.Kind == Renewal:
		r.renewed, _ = x509.ParseCertificate(r.Renews)
		return r.renewed != nil && identity.FingerprintOf(r.renewed) == r.keys[0].Fingerprint
	case r.Kind.HasNode():
		return len(r.LogKey) == ed25519.PublicKeySize && ed25519.Verify(r.LogKey, inDomain("log key", r.CSRs[0]), r.LogProof)
	}
	return r.Kind == NewProgram
}

func (r *Request) readSigner(signed signedRequest) bool {
	if r.Kind == NewInstitution {
		return true
	}
	if r.signer, _ = x509.ParseCertificate(r.SignedBy); r.signer == nil {
		return false
	}
	algorithm, _ := algorithmOf(r.signer)
	return r.signer.CheckSignature(algorithm, inDomain("request", signed.Body), signed.Signature) == nil
}

func algorithmOf(signer *x509.Certificate) (x509.SignatureAlgorithm, crypto.Hash) {
	switch signer.PublicKeyAlgorithm {
	case x509.Ed25519:
		return x509.PureEd25519, 0
	case x509.RSA:
		return x509.SHA256WithRSA, crypto.SHA256
	}
	return x509.ECDSAWithSHA256, crypto.SHA256
}

var hostPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?i)[a-z0-9][a-z0-9.-]{0,252}$`)
})

func (w *Wish) validate() error {
	for _, host := range w.Hosts {
		if net.ParseIP(host) == nil && !hostPattern().MatchString(host) {
			return problem.Errorf("host: %q is invalid; use a host name or IP address without a port", host)
		}
	}
	err := validateName("name", w.Institution)
	switch {
	case w.Kind == NewProgram:
		return cmp.Or(err, validateName("program", w.Program))
	case w.Kind.HasNode():
		return cmp.Or(err, enrol.CheckMove(&apiv1.NetworkResponse{}, &risk.NodeRecord{Raft: w.Raft, API: w.API, HTTP: w.HTTP}))
	}
	return err
}

// maxNameRunes fits a certificate's common name.
const maxNameRunes = 63

func validateName(field, name string) error {
	first, _ := utf8.DecodeRuneInString(name)
	if identity.IsName(name) && unicode.In(first, unicode.Letter, unicode.Digit) && utf8.RuneCountInString(name) <= maxNameRunes {
		return nil
	}
	return problem.Errorf("%s: %.80q is not a valid name; use up to 63 characters: letters of any script, digits, dots, dashes and brackets, but no spaces", field, name)
}

// Text returns the request's file.
func (r *Request) Text() []byte {
	return append(pem.EncodeToMemory(&pem.Block{Type: requestBlock, Bytes: r.raw}), PEM(r.Certificates...)...)
}

// Fingerprint stays the same when the CA adds its certificates.
func (r *Request) Fingerprint() Fingerprint { return fingerprintOf(r.raw) }

// Signer returns whose certificate has signed the request. It is empty for a new institution.
func (r *Request) Signer() identity.Identity { return HolderOf(r.signer) }

func inDomain(domain string, data []byte) []byte {
	return append([]byte("risknet/v1 joining "+domain+"\x00"), data...)
}

func (r *Request) derive(domain string) risk.ID {
	hash := sha256.Sum256(inDomain(domain, r.raw))
	return risk.ID(hash[:len(risk.ID{})])
}

// opening returns the reporting id and salt of a new institution, with the name that the hub has given it.
func (r *Request) opening() client.NamedCommitmentOpening {
	secret := client.CommitmentOpening{Reporter: r.derive("reporter"), Salt: r.derive("salt")}
	return client.NamedCommitmentOpening{CommitmentOpening: secret, Name: r.Terms().Institution}
}

func ed25519Key(public []byte) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(public)}
}
