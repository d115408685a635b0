package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Keyring makes tokens, and knows which scopes a check has to look up. It does not change; a newer one replaces it.
type Keyring struct {
	ring    *token.Keyring
	scopes  token.ScopesInUse
	codes   *token.Codes // nil while there are none
	version uint64

	// acquirers is set if the network knows products. Rules may then ask for the acquirer of a merchant.
	acquirers bool
	// payerFirst is set if the advice for the payer comes before the advice for the money; see [risk.Measures].
	payerFirst bool
}

// NewKeyring makes a keyring from the answer of a node.
func NewKeyring(in *apiv1.KeyringResponse) (*Keyring, error) {
	k := &Keyring{version: in.ScopesVersion, acquirers: in.Protocol >= PermitsProtocol, payerFirst: in.Protocol >= risk.FirstProtocolWithSettlement}
	var keys []token.Key
	for _, key := range in.Keys {
		if len(key.Secret) != 32 {
			return nil, fmt.Errorf("keyring: the key of epoch %d has %d bytes and not 32; see the node's token_keys", key.Epoch, len(key.Secret))
		}
		keys = append(keys, token.NewKey(risk.Epoch(key.Epoch), [32]byte(key.Secret)))
	}
	for _, s := range in.Scopes {
		k.scopes.Set(risk.Scope{Family: risk.Family(s.Family), Length: uint8(s.Length)})
	}
	ring, err := token.NewKeyring(keys...)
	if err != nil {
		return nil, err
	}
	k.ring = ring.ForProtocol(in.Protocol)
	return k, k.useCodes(in.InstitutionCodes)
}

// Keyring returns the token keys in use. It fetches them once, from a node of the own institution: the node that
// the caller has named, or else the profile's node.
func (c *Client) Keyring(ctx context.Context) (*Keyring, error) {
	c.mu.Lock()
	keys := c.keys
	c.mu.Unlock()
	if keys != nil {
		return keys, nil
	}
	return c.FreshKeyring(ctx)
}

// configuredNodeClient returns a client that asks only the profile's own node, because no other node is trusted without proof.
func (c *Client) configuredNodeClient() *Client {
	one := &Client{profile: c.profile, files: c.files, tls: c.tls, caller: c.caller, reach: c.reach, pinned: true, conns: map[string]*grpc.ClientConn{}}
	one.useOnlyNode(c.profile.Endpoint)
	return one
}

// FreshKeyring fetches the keyring again, after a new scope or token key has come into use.
func (c *Client) FreshKeyring(ctx context.Context) (*Keyring, error) {
	var keys *Keyring
	var err error
	for _, node := range slices.Backward(c.trustedNodes(nil)) { // a node that the caller names is the last
		if keys, err = node.keyring(ctx); err == nil {
			break
		}
	}
	if err != nil {
		return nil, addWhyNoFailover(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keys = keys
	return keys, nil
}

// keyring fetches the keyring from the node that the client asks, and closes the client.
func (c *Client) keyring(ctx context.Context) (keys *Keyring, err error) {
	defer c.Close()
	err = c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		keys, err = fetchKeyring(ctx, conn)
		return err
	})
	return keys, err
}

func fetchKeyring(ctx context.Context, conn grpc.ClientConnInterface) (*Keyring, error) {
	in, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{})
	if err != nil {
		return nil, err
	}
	return NewKeyring(in)
}

// addWhyNoFailover adds to the error of a node without token keys why no other node was asked. An error about a certificate
// stays as it is, because no other node would answer either.
func addWhyNoFailover(err error) error {
	failed, ok := errors.AsType[*CallError](err)
	if !ok || handshakeMessage(failed.Status.Message()) != "" {
		return err
	}
	failed.Alone = true
	return fmt.Errorf("token key: only your institution's own node can supply it: %w", err)
}

// checkTokens returns the tokens that a check looks up for an identifier.
func (k *Keyring) checkTokens(s token.Subject, room []risk.TokenLookup) []risk.TokenLookup {
	s = token.SubjectForLookup(s)
	room = k.ring.AppendSubjectLookups(room[:0], s, k.scopes)
	if len(room) == 0 { // nothing of this family is listed; ask for itself all the same
		room = append(room, k.ring.ListSubject(s))
	}
	return room
}

// makeSubject returns an identifier in normal form as the subject of a check, with its tokens.
func (k *Keyring) makeSubject(role string, s token.Subject, room []risk.TokenLookup) (*apiv1.Subject, []risk.TokenLookup) {
	room = k.checkTokens(s, room)
	out := &apiv1.Subject{Kind: s.Kind.String(), Role: role, Tokens: make([]*apiv1.AskedToken, len(room))}
	out.Acquirer = k.acquirerToSend(role, s)
	tokens := make([]apiv1.AskedToken, len(room))
	secret := make([]byte, 0, len(room)*len(risk.Token{}))
	for i := range room {
		a, t := &room[i], &tokens[i]
		secret = append(secret, a.Token[:]...)
		t.Epoch, t.Token = uint32(a.Epoch), secret[len(secret)-len(a.Token):len(secret):len(secret)]
		if a.Kind != s.Kind {
			t.Kind = a.Kind.String()
		}
		if a.Scope != (risk.Scope{}) {
			t.Scope = &apiv1.Scope{Family: uint32(a.Scope.Family), Length: uint32(a.Scope.Length)}
		}
		out.Tokens[i] = t
	}
	return out, room
}

// listedToken returns the token of one identifier under the newest epoch.
func (k *Keyring) listedToken(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	s, err := token.Normalise(kind, raw)
	if err != nil {
		return risk.TokenLookup{}, asFieldError(err)
	}
	return k.ring.ListSubject(s), nil
}

// ListingToken returns the token under which an identifier is listed or protected now.
func (k *Keyring) ListingToken(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	return k.listedToken(kind, raw)
}

// exactTokens returns the tokens of the identifier itself, without its wider scopes.
func (k *Keyring) exactTokens(kind risk.Kind, raw string) ([]*apiv1.AskedListing, error) {
	s, err := token.Normalise(kind, raw)
	if err != nil { // the first release accepted it, so it may be listed
		first, failed := token.NormaliseLegacy(kind, raw)
		if failed != nil {
			return nil, asFieldError(err)
		}
		s = first
	}
	return toRequestTokens(k.ring.ExactTokens(s)), nil
}

func toRequestTokens(asked []risk.TokenLookup) (tokens []*apiv1.AskedListing) {
	for _, a := range asked {
		tokens = append(tokens, &apiv1.AskedListing{Epoch: uint32(a.Epoch), Token: a.Token[:]})
	}
	return tokens
}

// asFieldError removes the kind of a refusal from an error that was found before anything was sent.
func asFieldError(err error) error {
	if refusal, ok := errors.AsType[*risk.Error](err); ok && refusal.Field != "" {
		return &wrongField{refusal}
	}
	return err
}

// wrongField is an error that this program has found before anything was sent.
type wrongField struct{ refusal *risk.Error }

func (e *wrongField) Error() string { return e.refusal.Field + ": " + e.refusal.Text }

// Chinese returns the Chinese sentence of the refusal. If the refusal has none, it returns the sentence for its kind.
func (e *wrongField) Chinese() string {
	return cmp.Or(e.refusal.Chinese(), refusalsInChinese[e.refusal.Kind])
}

// widerTokens returns the tokens that a check looks up in addition to those of the identifier itself.
func (k *Keyring) widerTokens(kind risk.Kind, raw string) ([]risk.TokenLookup, error) {
	s, err := token.Normalise(kind, raw)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(k.ring.AppendSubjectLookups(nil, s, k.scopes), func(a risk.TokenLookup) bool {
		return a.Kind == s.Kind && a.Scope == s.Scope
	}), nil
}
