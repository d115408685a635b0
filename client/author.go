package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Submitter makes one attempt to send a signed command to a node. [Client] implements it.
type Submitter interface {
	Submit(context.Context, *apiv1.SubmitRequest) (*apiv1.Receipt, error)
}

// Author signs commands for an institution. It resends each command until the outcome is known.
// Network is the id of the network, and Reporter is the id under which the institution reports.
//
// If the network's protocol is older than [OldestWritableProtocol], an Author from [NewAuthor] or [NewCosigner]
// signs only the raise of the protocol, and repairs of keys, nodes, certificates and time.
type Author struct {
	Network  risk.Hash
	Reporter risk.ID
	// Every key in Keys signs each command. The keys belong to Reporter. The author's own key comes
	// first.
	Keys []ed25519.PrivateKey
	// To sends the signed commands to a node. It is usually a [Client].
	To Submitter
	// Lifetime is how long a command stays valid. Zero means 15 minutes.
	Lifetime time.Duration
	// Patience is how long to keep resending a command whose outcome is unknown. Zero means
	// Lifetime.
	Patience time.Duration
	// Retrying, if set, is called with the error before a command is sent again.
	Retrying func(error)
	// Outbox, if set, is a file that records every command for later audits.
	Outbox *Outbox
	// AllowsOldProtocol lets the author sign any command under any protocol. It is for tests that
	// write an old ledger.
	AllowsOldProtocol bool

	draftWriter *draftWriter  // set if commands go to a draft; see [Author.Drafting]
	gate        *protocolGate // nil if the protocol needs no check
}

const (
	defaultLifetime = 15 * time.Minute
	// submitTimeout is the time limit of one attempt. A node answers before this limit, even if it
	// has not applied the command yet. Receipt.Visible is then false.
	submitTimeout = 30 * time.Second
)

// NewAuthor returns an Author that signs with the keys in the client's profile. It asks a node for
// the network id, and fails if no node answers.
func NewAuthor(ctx context.Context, c *Client) (*Author, error) {
	reporter, keys, err := c.profile.Signers()
	if err != nil {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	if len(network.NetworkId) != len(risk.Hash{}) {
		return nil, problem.Errorf("network: the node has not joined a network yet; wait until it has")
	}
	a := &Author{Network: risk.Hash(network.NetworkId), Reporter: reporter, Keys: keys, To: c}
	if network.Protocol < OldestWritableProtocol {
		a.gate = &protocolGate{node: c}
	}
	a.Outbox, err = c.Outbox()
	return a, err
}

// Do signs a command and sends it. If the network refuses the command, Do returns the receipt and a [RefusedError].
func (a *Author) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	signed, err := a.sign(ctx, params, items, bodies)
	if err != nil {
		return nil, err
	}
	if a.draftWriter != nil {
		return nil, a.addToDraft(signed)
	}
	receipt, err := a.Send(ctx, signed)
	if got := len(receipt.GetOutcomes()); err == nil && len(items) > 0 && got != len(items) {
		return nil, problem.Errorf("receipt: the command is in the ledger at leaf %d, but the node returned %d outcomes for %d items; update the node, and verify the command's effect",
			receipt.Leaf, got, len(items))
	}
	return receipt, err
}

// Sign creates a command with the current time and signs it. It masks personal numbers, such as
// phone numbers, in the command's free-text fields. It omits a listing's reference that contains a
// labelled personal number; an [Importer] masks such a reference instead.
func (a *Author) Sign(params risk.Params, items []risk.Item, bodies []risk.Body) (*risk.Signed, error) {
	return a.sign(context.Background(), params, items, bodies) // the client limits the time of a query
}

func (a *Author) sign(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*risk.Signed, error) {
	if err := a.verifyMaySign(ctx, params); err != nil {
		return nil, err
	}
	params = maskParams(params)
	items, bodies, err := maskBodies(items, bodies)
	if err != nil {
		return nil, AsFieldError(err)
	}
	now := wallclock.Now()
	c := &risk.Command{Network: a.Network, Author: a.Reporter, Time: now.UnixMilli(),
		NotAfter: now.Add(a.lifetime()).UnixMilli(), Params: params, Items: items}
	for _, key := range a.Keys {
		public := PublicKeyOf(key.Public().(ed25519.PublicKey))
		c.Signers = append(c.Signers, risk.Signer{Reporter: a.Reporter, Key: public.ID(), Algorithm: risk.Ed25519})
	}
	if a.draftWriter != nil {
		return a.signDraft(c, bodies)
	}
	header, err := c.Encode()
	if err != nil {
		return nil, err
	}
	return a.signHeader(header, bodies)
}

func (a *Author) signHeader(header []byte, bodies []risk.Body) (*risk.Signed, error) {
	signed := &risk.Signed{Header: header, Bodies: bodies}
	for _, key := range a.Keys {
		signature, err := keyfile.Sign(key, risk.SigningBytes(header))
		if err != nil {
			return nil, err
		}
		signed.Signatures = append(signed.Signatures, signature)
	}
	return signed, nil
}

// Send sends a signed command, and resends the same bytes until a node returns the outcome or
// Patience has passed. Resending is safe, because the network applies a command only once.
func (a *Author) Send(ctx context.Context, signed *risk.Signed) (*apiv1.Receipt, error) {
	request := &apiv1.SubmitRequest{Signed: signed.Encode()}
	if len(request.Signed) > risk.MaxEntryBytes {
		return nil, problem.Errorf("command: the command is %d bytes long; at most %d are allowed, so send fewer items",
			len(request.Signed), risk.MaxEntryBytes)
	}
	if err := a.Outbox.recordSending(signed); err != nil {
		return nil, err
	}
	began := time.Now()
	patience := a.Patience
	if patience == 0 {
		patience = a.lifetime()
	}
	for wait := minRetryPause; ; wait = nextWait(wait) {
		receipt, err := a.submitOnce(ctx, request)
		if outboxErr := a.Outbox.recordAnswer(signed, receipt, err); outboxErr != nil {
			return receipt, outboxErr
		}
		switch {
		case err == nil && receipt.Result != risk.Accepted.String():
			return receipt, &RefusedError{Receipt: receipt}
		case err == nil:
			return receipt, nil
		case !retryable(err):
			return nil, err
		case time.Since(began) >= patience:
			return nil, problem.Errorf("the result of this command is still unknown after %s: %w; try again when more nodes are up (nothing will be applied twice)", patience, err)
		}
		if a.Retrying != nil {
			a.Retrying(err)
		}
		if !loop.Pause(ctx, wait) {
			return nil, ctx.Err()
		}
	}
}

func (a *Author) submitOnce(ctx context.Context, request *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	attemptCtx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	receipt, err := a.To.Submit(attemptCtx, request)
	if err == nil && receipt == nil {
		return nil, status.Error(codes.Internal, "the node returned no receipt")
	}
	return receipt, err
}

func (a *Author) lifetime() time.Duration {
	if a.Lifetime == 0 {
		return defaultLifetime
	}
	return a.Lifetime
}

// NewSigningKey generates an Ed25519 key. It writes the private key in PEM PKCS#8 format to a new file that only
// the owner can read. It writes the public key to the same path plus ".pub".
func NewSigningKey(file string) (risk.PublicKey, error) {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return risk.PublicKey{}, err
	}
	privateDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return risk.PublicKey{}, err
	}
	publicDER, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return risk.PublicKey{}, err
	}
	if err := createPEMFile(file, &pem.Block{Type: "PRIVATE KEY", Bytes: privateDER}, 0o600); err != nil {
		return risk.PublicKey{}, err
	}
	return PublicKeyOf(public), createPEMFile(file+".pub", &pem.Block{Type: "PUBLIC KEY", Bytes: publicDER}, 0o644)
}

func createPEMFile(path string, block *pem.Block, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if errors.Is(err, os.ErrExist) {
		return problem.Errorf("%s already exists; choose another file name", path)
	}
	if err != nil {
		return err
	}
	return errors.Join(pem.Encode(f, block), f.Sync(), f.Close())
}

// PublicKeyFromPEMFile returns the public key from a PEM file, which may contain either a private or a public key.
func PublicKeyFromPEMFile(path string) (risk.PublicKey, error) {
	public, err := keyfile.Public(path)
	if key, ok := public.(ed25519.PublicKey); ok {
		return PublicKeyOf(key), nil
	}
	if err != nil && !errors.Is(err, keyfile.ErrNoKey) {
		return risk.PublicKey{}, err
	}
	return LoadPublicKey(path)
}

// ParsePublicKey parses an Ed25519 public key written as 64 hex digits.
func ParsePublicKey(text string) (risk.PublicKey, error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != ed25519.PublicKeySize {
		return risk.PublicKey{}, problem.Errorf("%q is not %d hex digits; use the public key printed by risknet key new", text, 2*ed25519.PublicKeySize)
	}
	return PublicKeyOf(raw), nil
}

// AuthorKeys returns an institution's keys, including retired ones.
func (c *Client) AuthorKeys(ctx context.Context, reporter risk.ID) ([]*apiv1.AuthorKey, error) {
	institutions, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	for _, institution := range institutions {
		if institution.Reporter == reporter.String() {
			return institution.AuthorKeys, nil
		}
	}
	return nil, problem.Errorf("reporter: no institution %s was admitted; see institution list", reporter)
}

// sortedKeysSince is the date from which new networks sort the hub's keys; see [SortKeys].
var sortedKeysSince = time.Date(2026, 12, 23, 0, 0, 0, 0, time.UTC)

// FirstSigners returns the default cosigners for a command of the hub, the network's operator.
//
// A command needs threshold signatures. The default signers are that many of the hub's oldest keys, with ties broken
// by id; see [SortKeys]. The result is the default signers other than ownKeys. It is nil if:
//
//   - one of ownKeys is not a default signer,
//   - a default signer is no longer in use, or
//   - the network was founded before sortedKeysSince.
func FirstSigners(hubKeys []*apiv1.AuthorKey, ownKeys []risk.ID, threshold int, now time.Time) (others []risk.ID) {
	sorted := slices.SortedFunc(slices.Values(hubKeys), func(a, b *apiv1.AuthorKey) int {
		return cmp.Or(cmp.Compare(a.FromMs, b.FromMs), cmp.Compare(a.Id, b.Id))
	})
	if len(sorted) == 0 || sorted[0].FromMs < sortedKeysSince.UnixMilli() {
		return nil
	}
	found := 0
	for _, key := range sorted[:min(threshold, len(sorted))] {
		id, err := risk.ParseID(key.Id)
		if err != nil || !IsKeyInUse(key, now) {
			return nil
		}
		if slices.Contains(ownKeys, id) {
			found++
		} else {
			others = append(others, id)
		}
	}
	if found < len(ownKeys) {
		return nil
	}
	return others
}

// SortKeys sorts a new hub's keys by id. The leading keys become the default signers, and the rest are spares; see
// [FirstSigners].
func SortKeys(keys []ed25519.PrivateKey) {
	slices.SortFunc(keys, func(a, b ed25519.PrivateKey) int {
		idOfA := PublicKeyOf(a.Public().(ed25519.PublicKey)).ID()
		idOfB := PublicKeyOf(b.Public().(ed25519.PublicKey)).ID()
		return strings.Compare(idOfA.String(), idOfB.String())
	})
}
