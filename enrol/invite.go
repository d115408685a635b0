package enrol

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// Terms are the parts of an invitation that the joiner cannot change.
type Terms struct {
	Name        string // of the node
	Institution string // whose node it is
	Suffrage    risk.Suffrage
}

// Request is the request of a joiner, as the operator sees it.
type Request struct {
	From            string // address of the connection
	LogKey          risk.PublicKey
	Raft, API, HTTP string
}

// Membership has the data that a node gets when it is registered.
type Membership struct {
	Origin    string // of the network's ledger
	Network   risk.Hash
	Node      risk.ID
	TokenKeys []node.TokenKey // of the live epochs
	Reporter  risk.ID         // the reporting id of the node's institution; zero if unknown
}

// Registrar registers a node. If it returns no error, the node's record is in the ledger. After an error, the record
// may be there too. It is called once for an invitation.
type Registrar interface {
	Register(context.Context, Terms, Request) (Membership, error)
}

// Offer is an invitation before it is open.
type Offer struct {
	Terms
	Network   string // the network's name, as in certificates
	Inviter   string // institution that invites
	Authority *node.Authority
	Registrar Registrar
	// Listener accepts the joiner's connection. The invitation closes it.
	Listener net.Listener
	// Advertise is the address at which the joiner reaches the listener.
	Advertise string
	TTL       time.Duration
	// Approve asks the operator. If it is nil, each joiner with the token is accepted. If it returns an error, the
	// invitation ends, and the joiner is told that it was refused.
	Approve func(context.Context, Request) error
	// Issued, if set, is called with the node's certificate (PEM) before the node gets it.
	Issued func(certificate []byte)
	// Notice, if set, is called for each failed attempt. For connections without a valid message, such as those of a
	// port scanner, it is called at most once in noticeInterval.
	Notice func(error)
}

// RoleInviter is the role in the certificate of an invitation. No other certificate has it.
const RoleInviter = "inviter"

// MaxTTL is the longest time that an invitation can be open.
const MaxTTL = 24 * time.Hour

// Deadlines of a connection: for the proof of the secret, for each further message, and for writing the node's record.
const (
	proofTimeout    = 10 * time.Second
	messageTimeout  = 30 * time.Second
	registerTimeout = 2 * time.Minute
)

// Invitation waits for one node. One goroutine uses it.
type Invitation struct {
	offer Offer
	token Token
	ca    []byte // PEM
	tls   *tls.Config
}

// Open issues the listener's certificate and makes the token. If it returns an error, the caller has to close the
// listener.
func Open(o Offer) (*Invitation, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	ca := o.Authority.CertificatePEM()
	hash, err := hashCA(ca)
	if err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(o.Advertise)
	now := time.Now()
	id := node.Identity{Network: o.Network, Institution: o.Inviter, Role: RoleInviter, Name: o.Name}
	cert, key, err := o.Authority.Issue(id, []string{host}, now)
	if err != nil {
		return nil, fmt.Errorf("ca-key: %w; name the key of the CA certificate", err)
	}
	// The chain includes the CA, because the joiner knows only its hash.
	pair, err := tls.X509KeyPair(append(cert, ca...), key)
	if err != nil {
		return nil, err
	}
	return &Invitation{offer: o, token: newToken(hash, o.Advertise, now.Add(o.TTL)), ca: ca,
		tls: &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, SessionTicketsDisabled: true, NextProtos: []string{reporterProtocol}}}, nil
}

// maxNameRunes is the largest length of a name in a certificate's subject (RFC 5280,
// ub-common-name), less one. In UTF-8, such a name also fits into a node's record.
const maxNameRunes = 63

// isName reports whether a text can be the name of a node or an institution. Names are written into
// the URI of a certificate, between slashes.
func isName(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	return node.IsName(text) && (unicode.IsLetter(first) || unicode.IsDigit(first)) && utf8.RuneCountInString(text) <= maxNameRunes
}

const nameForm = "use 1 to 63 letters of any script, digits, dots, dashes, underscores and brackets, a letter or digit first"

func (o *Offer) check() error {
	switch {
	case !isName(o.Name):
		return fmt.Errorf("name: %q; %s", o.Name, nameForm)
	case !isName(o.Institution):
		return fmt.Errorf("institution: %q; %s", o.Institution, nameForm)
	case !isName(o.Inviter):
		return fmt.Errorf("profile: institution: %q; the hub's profile names the hub", o.Inviter)
	case !o.Suffrage.Valid():
		return errors.New("suffrage: must be voter or nonvoter")
	case o.TTL < time.Second || o.TTL > MaxTTL:
		return fmt.Errorf("ttl: %s; an invitation is open for 1s to %s", o.TTL, MaxTTL)
	}
	return checkAddress("advertise", o.Advertise)
}

func hashCA(text []byte) ([sha256.Size]byte, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return [sha256.Size]byte{}, errors.New("ca: is not a PEM certificate; name the network's CA certificate")
	}
	return sha256.Sum256(block.Bytes), nil
}

// Token returns the token for the joiner.
func (i *Invitation) Token() Token { return i.token }

// Reasons why an invitation ended without a new node.
var (
	ErrExpired  = errors.New("the invitation has expired, and no node has joined; invite again")
	ErrAttempts = fmt.Errorf("the invitation has ended after %d failed attempts, and no node has joined; find out who tried, and invite again", maxWrongAttempts)
)

// Joined is a node that has joined.
type Joined struct {
	Request
	Membership
	// Confirmed is set if the joiner has reported that its files are written. Otherwise it may have crashed; see the
	// package comment.
	Confirmed bool
}

// session is the connection of a joiner.
type session struct {
	*Invitation
	conn           *tls.Conn
	address        string
	stop           func() bool // keeps the end of the invitation from closing conn
	isAttempt      bool        // an error now counts as a wrong attempt
	endsInvitation bool        // an error now ends the invitation
	joinRequest    Request
	keyToCertify   any // public key of the node's certificate
}

func (s *session) close() {
	s.stop()
	_ = s.conn.Close()
}

// receiveRequest verifies that the joiner has the token, and reads its request.
func (s *session) receiveRequest(ctx context.Context) error {
	if err := s.exchangeProofs(ctx); err != nil {
		return err
	}
	if err := s.request(); err != nil {
		return s.sendError(err)
	}
	return nil
}

// finish asks the operator, and admits the node. Limited ends with the invitation. After the operator's approval, only
// the end of ctx stops the admission.
func (s *session) finish(ctx, limited context.Context) (*Joined, error) {
	defer s.close()
	if err := s.approve(limited); err != nil {
		return nil, err
	}
	if !s.stop() {
		return nil, context.Cause(limited)
	}
	defer context.AfterFunc(ctx, func() { s.conn.NetConn().Close() })()
	s.endsInvitation = true
	return s.admit(ctx)
}

// exchangeProofs verifies that the other side has the token, within proofTimeout. A connection without a valid message,
// such as that of a port scanner, does not count as an attempt.
func (s *session) exchangeProofs(ctx context.Context) error {
	_ = s.conn.SetDeadline(time.Now().Add(proofTimeout))
	if err := s.conn.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("is no joiner, because its TLS handshake failed: %w", err)
	}
	var h hello
	err := receive(s.conn, &h)
	s.isAttempt = err == nil || errors.Is(err, errProtocol)
	if err != nil {
		return s.sendError(err)
	}
	ok, err := verifyProof(s.conn, s.token.Secret, sideJoiner, h.Proof)
	if err != nil {
		return err
	}
	if !ok {
		return s.sendError(errors.New("token: belongs to another invitation; use the one that this invitation printed"))
	}
	ownProof, err := newProof(s.conn, s.token.Secret, sideInviter)
	if err != nil {
		return err
	}
	s.setTimeout(messageTimeout)
	return send(s.conn, &welcome{Proof: ownProof, Network: s.offer.Network, Name: s.offer.Name,
		Institution: s.offer.Institution, Suffrage: s.offer.Suffrage.String()})
}

func (s *session) setTimeout(d time.Duration) { _ = s.conn.SetDeadline(time.Now().Add(d)) }

// sendError sends the error to the joiner if the connection still works, and returns it.
func (s *session) sendError(err error) error {
	_ = send(s.conn, &statusMessage{Error: err.Error()})
	return err
}

// request reads the joiner's request, and validates all that needs no operator.
func (s *session) request() error {
	var r request
	if err := receive(s.conn, &r); err != nil {
		return err
	}
	csr, err := x509.ParseCertificateRequest(r.CSR)
	if err != nil || csr.CheckSignature() != nil {
		return errors.New("csr: is not a certificate request signed by its own key")
	}
	if csr.Subject.CommonName != s.offer.Name || len(csr.URIs)+len(csr.DNSNames)+len(csr.IPAddresses)+len(csr.EmailAddresses) > 0 {
		return fmt.Errorf("csr: asks for more than the name %q, which is in the invitation", s.offer.Name)
	}
	if len(r.LogKey) != ed25519.PublicKeySize || !ed25519.Verify(r.LogKey, signedByLog(r.CSR), r.LogSignature) {
		return errors.New("log_key: has not signed this request; send the Ed25519 key of the node")
	}
	s.keyToCertify = csr.PublicKey
	s.joinRequest = Request{From: s.address, LogKey: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(r.LogKey)},
		Raft: r.Raft, API: r.API, HTTP: r.HTTP}
	return checkAddresses(r.Raft, r.API, r.HTTP)
}

// signedByLog returns the text that the joiner signs with its log key, to prove that it has the key.
func signedByLog(csr []byte) []byte { return append([]byte("risknet join log key\n"), csr...) }

// approve asks the operator. Then it asks the joiner whether it is still connected, because the operator may have taken
// long.
func (s *session) approve(ctx context.Context) error {
	_ = s.conn.SetDeadline(s.token.Expires)
	if s.offer.Approve != nil {
		if err := s.offer.Approve(ctx, s.joinRequest); err != nil {
			s.endsInvitation = ctx.Err() == nil
			_ = s.sendError(errors.New("the hub's operator did not let this node in"))
			return err
		}
	}
	s.setTimeout(messageTimeout)
	if err := send(s.conn, &statusMessage{Word: statusApproved}); err != nil {
		return fmt.Errorf("the joiner has disconnected: %w", err)
	}
	if err := expectStatus(s.conn, statusReady); err != nil {
		return fmt.Errorf("the joiner has disconnected: %w", err)
	}
	return nil
}

// admit issues the certificate, registers the node and sends both to the joiner.
func (s *session) admit(ctx context.Context) (*Joined, error) {
	id := node.Identity{Network: s.offer.Network, Institution: s.offer.Institution, Role: node.RoleNode, Name: s.offer.Name}
	cert, err := s.offer.Authority.Certify(s.keyToCertify, id, hostsOf(s.joinRequest), time.Now())
	if err != nil {
		return nil, s.sendError(err)
	}
	if s.offer.Issued != nil {
		s.offer.Issued(cert)
	}
	s.setTimeout(registerTimeout + messageTimeout)
	writing, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	// After a crash here, the certificate is lost, and nothing else has happened.
	member, err := s.offer.Registrar.Register(writing, s.offer.Terms, s.joinRequest)
	if err != nil {
		return nil, s.sendError(fmt.Errorf("register %s: %w", s.offer.Name, err))
	}
	// After a crash here, the network has the record of a node without a certificate. The next invitation for this name
	// removes the record.
	joined := &Joined{Request: s.joinRequest, Membership: member}
	answer := &admission{CA: s.ca, Certificate: cert, Network: member.Network.String(), Origin: member.Origin, Node: member.Node.String()}
	for _, k := range member.TokenKeys {
		answer.TokenKeys = append(answer.TokenKeys, tokenKey{Epoch: uint32(k.Epoch), Secret: k.Secret[:]})
	}
	if s.conn.ConnectionState().NegotiatedProtocol == reporterProtocol && !member.Reporter.IsZero() {
		answer.Reporter = member.Reporter.String()
	}
	s.setTimeout(messageTimeout)
	if err := send(s.conn, answer); err == nil {
		joined.Confirmed = expectStatus(s.conn, statusWritten) == nil
	}
	return joined, nil
}
