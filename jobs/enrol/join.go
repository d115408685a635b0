package enrol

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// JoinOptions configure [Join].
type JoinOptions struct {
	Token Token
	// Dir is the directory to create. `risknet node run --config DIR/node.yaml` then runs the node.
	Dir string
	// Raft, API and HTTP are the host:port addresses where others reach the node. The node listens there too,
	// or on ":PORT" if the host is not on this machine.
	Raft, API, HTTP string
	// Tune, if set, is called to adjust the node's configuration before it is written.
	Tune func(*config.Config)
	// Dial opens the connection. If it is nil, a net.Dialer is used.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Waiting, if set, is called once the request is awaiting approval. It receives the invitation's terms and
	// the public key that will verify the node's ledger checkpoints.
	Waiting func(Terms, risk.PublicKey)
}

// JoinedNode describes a node that has joined but has not been started yet.
type JoinedNode struct {
	Terms
	Network string // the network's name
	Node    risk.ID
	Config  string // path of its configuration file
	// LogKey is the public key that verifies the node's ledger checkpoints, in the format used in client profiles.
	LogKey string
	// Reporter is the id under which the node's institution reports, or zero if none is configured yet.
	Reporter risk.ID
}

// Join generates the node's keys, obtains a certificate, and writes the node's directory. After an error, the
// directory does not exist, and the node needs a new invitation.
func Join(ctx context.Context, o JoinOptions) (*JoinedNode, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	keys, err := newKeys()
	if err != nil {
		return nil, err
	}
	conn, err := o.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.NetConn().Close() })()
	j := &joiner{options: o, keys: keys, conn: conn}
	joined, err := j.run()
	if ctx.Err() != nil && err != nil {
		return nil, problem.Errorf("join: interrupted: %w", context.Cause(ctx))
	}
	return joined, err
}

func (o *JoinOptions) check() error {
	if err := checkAddresses(o.Raft, o.API, o.HTTP); err != nil {
		return err
	}
	if late := time.Since(o.Token.Expires); late > 0 {
		return problem.Errorf("token: expired %s ago; ask the hub's operator for a new invitation, and check the clock of this machine", late.Round(time.Second))
	}
	return verifyDirAbsent(o.Dir)
}

// connect dials the inviter and verifies its certificate.
//
// The inviter accepts only a limited number of connections, and idle clients may hold all of them. It drops such
// clients after proofTimeout, so the timeout here is longer than that.
func (o *JoinOptions) connect(ctx context.Context) (*tls.Conn, error) {
	dial := o.Dial
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, messageTimeout)
	defer cancel()
	raw, err := dial(ctx, o.Token.Address)
	if err != nil {
		return nil, problem.Errorf("token: cannot connect to %s (%w); the invitation was used or closed, or the inviter is unreachable. Ask the hub's operator to check that the invitation is still open, or to create a new one", o.Token.Address, err)
	}
	conn := tls.Client(raw, inviterTLS(o.Token.CA))
	err = conn.HandshakeContext(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, errors.Join(problem.Errorf("token: %s did not respond within %s; it may be busy with other connections. Try again; if that does not help, ask the hub's operator to check who else is connecting", o.Token.Address, messageTimeout), conn.Close())
	}
	if err != nil {
		return nil, errors.Join(problem.Errorf("token: %s could not be verified as the inviter: %w; ask the hub's operator for a new invitation", o.Token.Address, err), conn.Close())
	}
	return conn, nil
}

// inviterTLS returns a configuration that accepts only an inviter's certificate issued by the CA with the given hash.
// The CA certificate is unknown until the inviter sends it, so VerifyConnection replaces the standard verification.
func inviterTLS(ca [sha256.Size]byte) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, NextProtos: []string{reporterProtocol}, VerifyConnection: func(state tls.ConnectionState) error {
		chain := state.PeerCertificates
		if len(chain) != 2 || sha256.Sum256(chain[1].Raw) != ca {
			return problem.Errorf("its CA does not match the token")
		}
		if err := verifyChain(chain[0], chain[1], x509.ExtKeyUsageServerAuth); err != nil {
			return err
		}
		id, err := identity.FromCertificate(chain[0])
		if err == nil && id.Role != RoleInviter {
			err = problem.Errorf("its certificate has the role %q instead of the inviter role", id.Role)
		}
		return err
	}}
}

func verifyChain(leaf, ca *x509.Certificate, usage x509.ExtKeyUsage) error {
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{usage}})
	return err
}

// nodeKeys are the private keys of the new node. They are never sent.
type nodeKeys struct {
	tls *ecdsa.PrivateKey
	log ed25519.PrivateKey
}

func newKeys() (nodeKeys, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nodeKeys{}, err
	}
	_, log, err := ed25519.GenerateKey(rand.Reader)
	return nodeKeys{tls: key, log: log}, err
}

func (k nodeKeys) logPublic() ed25519.PublicKey { return k.log.Public().(ed25519.PublicKey) }

// joiner is one attempt to join.
type joiner struct {
	options  JoinOptions
	keys     nodeKeys
	conn     *tls.Conn
	terms    Terms
	network  string
	reporter risk.ID // the reporting id in the node's settings
}

func (j *joiner) run() (*JoinedNode, error) {
	if err := j.exchangeProofs(); err != nil {
		return nil, err
	}
	if err := j.requestAdmission(); err != nil {
		return nil, err
	}
	// A crash here is harmless: the invitation stays open.
	_ = j.conn.SetDeadline(time.Now().Add(registerTimeout + 2*messageTimeout))
	dir, err := newStagedDir(j.options.Dir)
	if err != nil {
		return nil, err
	}
	defer dir.discard()
	if err := j.writeKeys(dir); err != nil {
		return nil, err
	}
	if err := send(j.conn, &statusMessage{Word: statusReady}); err != nil {
		return nil, connectionError(err)
	}
	var a admission
	if err := receiveOrError(j.conn, &a); err != nil {
		return nil, problem.Errorf("%w; this node may already be registered, so ask the hub's operator to invite it again with --replace", err)
	}
	// A crash here leaves the node registered, and leaves a temporary directory with unused keys next to options.Dir.
	// The node must then be invited again.
	joined, err := j.completeDirectory(dir, &a)
	if err != nil {
		return nil, problem.Errorf("%w; fix this, then ask the hub's operator to invite this node again with --replace", err)
	}
	// The node has now joined. After a crash here, the hub's operator merely sees no confirmation.
	_ = send(j.conn, &statusMessage{Word: statusWritten})
	return joined, nil
}

// exchangeProofs proves that the joiner knows the token's secret, verifies the inviter's proof, and reads the terms.
func (j *joiner) exchangeProofs() error {
	_ = j.conn.SetDeadline(time.Now().Add(proofTimeout))
	ownProof, err := newProof(j.conn, j.options.Token.Secret, sideJoiner)
	if err != nil {
		return err
	}
	if err := send(j.conn, &hello{Proof: ownProof}); err != nil {
		return connectionError(err)
	}
	var w welcome
	if err := receiveOrError(j.conn, &w); err != nil {
		return connectionError(err)
	}
	ok, err := verifyProof(j.conn, j.options.Token.Secret, sideInviter, w.Proof)
	if err != nil {
		return err
	}
	suffrage, suffrageErr := risk.ParseSuffrage(w.Suffrage)
	if !ok || suffrageErr != nil || !isName(w.Name) || !isName(w.Institution) {
		return problem.Errorf("token: the inviter does not know this token's secret, or sent invalid terms; ask the hub's operator for a new invitation")
	}
	j.terms, j.network = Terms{Name: w.Name, Institution: w.Institution, Suffrage: suffrage}, w.Network
	return nil
}

func connectionError(err error) error {
	return problem.Errorf("join: the exchange with the inviter failed: %w; try again, or ask for a new invitation if this one is no longer open", err)
}

// requestAdmission sends the request, and waits for the operator's approval.
func (j *joiner) requestAdmission() error {
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: j.terms.Name}}, j.keys.tls)
	if err != nil {
		return err
	}
	err = send(j.conn, &requestMessage{CSR: csr, LogKey: j.keys.logPublic(), LogSignature: ed25519.Sign(j.keys.log, logKeyProofText(csr)),
		Raft: j.options.Raft, API: j.options.API, HTTP: j.options.HTTP})
	if err != nil {
		return connectionError(err)
	}
	if j.options.Waiting != nil {
		j.options.Waiting(j.terms, risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(j.keys.logPublic())})
	}
	_ = j.conn.SetDeadline(j.options.Token.Expires.Add(messageTimeout))
	if err := expectStatus(j.conn, statusApproved); err != nil {
		return connectionError(err)
	}
	return nil
}

// completeDirectory verifies the admission message and writes the remaining files of the directory.
func (j *joiner) completeDirectory(dir *stagedDir, a *admission) (*JoinedNode, error) {
	if err := j.checkAdmission(a); err != nil {
		return nil, fmt.Errorf("admission: %w", err)
	}
	id, err := risk.ParseID(a.Node)
	if err != nil {
		return nil, fmt.Errorf("admission: node: %w", err)
	}
	if _, err := risk.ParseHash(a.Network); err != nil {
		return nil, fmt.Errorf("admission: network: %w", err)
	}
	config, err := j.buildConfig(a)
	if err != nil {
		return nil, err
	}
	var tokenKeys []serving.TokenKey
	for _, k := range a.TokenKeys {
		if len(k.Secret) != 32 {
			return nil, problem.Errorf("admission: the token key of epoch %d has %d bytes instead of 32", k.Epoch, len(k.Secret))
		}
		tokenKeys = append(tokenKeys, serving.TokenKey{Epoch: risk.Epoch(k.Epoch), Secret: [32]byte(k.Secret)})
	}
	if len(tokenKeys) == 0 {
		return nil, problem.Errorf("admission: the inviter sent no token key")
	}
	path, err := dir.complete(map[string][]byte{"ca.pem": a.CA, "tls.pem": a.Certificate,
		"token.keys": node.FormatTokenKeys(tokenKeys), configFile: config})
	if err != nil {
		return nil, err
	}
	return &JoinedNode{Terms: j.terms, Network: j.network, Node: id, Config: path,
		LogKey: node.LogVerifier(a.Origin, j.keys.log), Reporter: j.reporter}, nil
}

// checkAdmission verifies that the CA matches the token and issued the certificate. The certificate must match the
// joiner's key, and the name and institution in the invitation.
func (j *joiner) checkAdmission(a *admission) error {
	caBlock, rest := pem.Decode(a.CA)
	block, _ := pem.Decode(a.Certificate)
	if caBlock == nil || block == nil || len(bytes.TrimSpace(rest)) > 0 {
		return problem.Errorf("the inviter did not send valid PEM certificates")
	}
	if sha256.Sum256(caBlock.Bytes) != j.options.Token.CA {
		return problem.Errorf("the CA does not match the token")
	}
	ca, err := x509.ParseCertificate(caBlock.Bytes)
	if err != nil {
		return fmt.Errorf("ca: %w", err)
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return fmt.Errorf("certificate: %w", err)
	}
	if !j.keys.tls.PublicKey.Equal(leaf.PublicKey) {
		return problem.Errorf("certificate: it was issued for another key")
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if err := verifyChain(leaf, ca, usage); err != nil {
			return fmt.Errorf("certificate: %w", err)
		}
	}
	for _, host := range hostsOf(Request{Raft: j.options.Raft, API: j.options.API, HTTP: j.options.HTTP}) {
		if err := leaf.VerifyHostname(host); err != nil {
			return fmt.Errorf("certificate: %w", err)
		}
	}
	id, err := identity.FromCertificate(leaf)
	if want := (identity.Identity{Network: j.network, Institution: j.terms.Institution, Role: identity.RoleNode, Name: j.terms.Name}); err != nil || id != want {
		return problem.Errorf("certificate: it was issued for %s instead of %s", id, want)
	}
	return nil
}
