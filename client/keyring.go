package client

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Keyring hashes identifiers into tokens. It also records which scopes, such as IP prefix lengths, a check must
// look up. A Keyring is immutable.
type Keyring struct {
	ring    *token.Keyring
	closed  []*token.Keyring // one for each closed key, the newest first
	scopes  token.ScopesInUse
	codes   *token.Codes // institution codes; nil if there are none
	version uint64

	// hasCardsWithoutLuhn is set if the network can list a [token.CardWithoutLuhn].
	hasCardsWithoutLuhn bool
	// hasDuties is set from [risk.FirstProtocolWithDuties] on.
	hasDuties bool
	// sendsClosedTokens is set if nodes read the tokens of closed keys only for their counters.
	sendsClosedTokens bool
}

// NewKeyring builds a keyring from a node's response.
func NewKeyring(in *apiv1.KeyringResponse) (*Keyring, error) {
	k := &Keyring{version: in.ScopesVersion}
	k.hasCardsWithoutLuhn = in.Protocol >= cardsWithoutLuhnProtocol
	k.hasDuties = in.Protocol >= risk.FirstProtocolWithDuties
	k.sendsClosedTokens = in.Protocol >= risk.FirstProtocolWithFormerTokens
	for _, s := range in.Scopes {
		k.scopes.Set(risk.Scope{Family: risk.Family(s.Family), Length: uint8(s.Length)})
	}
	var err error
	if k.ring, err = newRing(in.Protocol, in.Keys...); err != nil {
		return nil, err
	}
	if err := k.useCodes(in.InstitutionCodes); err != nil {
		return nil, err
	}
	for _, key := range in.ClosedKeys {
		ring, err := newRing(in.Protocol, key)
		if err != nil {
			return nil, err
		}
		k.closed = append(k.closed, ring.WithCodes(k.codes))
	}
	if len(k.closed) > 0 {
		k.ring = k.ring.WithClosedKey(k.closed[0])
	}
	return k, nil
}

func newRing(protocol uint32, secrets ...*apiv1.TokenKey) (*token.Keyring, error) {
	var keys []token.Key
	for _, key := range secrets {
		if len(key.Secret) != 32 {
			return nil, problem.Errorf("keyring: the key for epoch %d has %d bytes instead of 32; check the node's token_keys setting", key.Epoch, len(key.Secret))
		}
		keys = append(keys, token.NewKey(risk.Epoch(key.Epoch), [32]byte(key.Secret)))
	}
	ring, err := token.NewKeyring(keys...)
	if err != nil {
		return nil, err
	}
	return ring.ForProtocol(protocol), nil
}

// Ring returns the keys that turn identifiers into tokens.
func (k *Keyring) Ring() *token.Keyring { return k.ring }

// Keyring returns the token keys in use. It fetches them once, from one of our institution's nodes: the
// node that the caller selected, or else the profile's node.
func (c *Client) Keyring(ctx context.Context) (*Keyring, error) {
	c.mu.Lock()
	keys := c.keys
	c.mu.Unlock()
	if keys != nil {
		return keys, nil
	}
	return c.FreshKeyring(ctx)
}

// configuredNodeClient returns a client that uses only the profile's node. Unlike other nodes, that node
// need not prove that it belongs to our institution.
func (c *Client) configuredNodeClient() *Client {
	nodeClient := &Client{
		profile: c.profile,
		files:   c.files,
		tls:     c.tls,
		caller:  c.caller,
		reach:   c.reach,
		pinned:  true,
		conns:   map[string]*grpc.ClientConn{},
	}
	nodeClient.useOnlyNode(c.profile.Endpoint)
	return nodeClient
}

// ownNodesClient is like configuredNodeClient, but fails over to the nodes of [Client.RememberNodes].
func (c *Client) ownNodesClient() *Client {
	nodeClient := c.configuredNodeClient()
	nodeClient.useSavedNodes(c.saved)
	nodeClient.pinned = len(c.saved) == 0
	return nodeClient
}

// FreshKeyring fetches the keyring again, after a new scope or token key has come into use.
func (c *Client) FreshKeyring(ctx context.Context) (*Keyring, error) {
	var keys *Keyring
	err := c.askNodeOfKeys(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		keys, err = fetchKeyring(ctx, conn)
		return err
	})
	if err != nil {
		return nil, explainNoFailover(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keys = keys
	return keys, nil
}

// askNodeOfKeys calls a node that is trusted with token keys and identifiers: the profile's node, or another one
// of our institution.
func (c *Client) askNodeOfKeys(ctx context.Context, call func(context.Context, grpc.ClientConnInterface) error) (err error) {
	nodes := []*Client{c.ownNodesClient()}
	if c.pinned {
		nodes = c.trustedNodes(nil)
	}
	for _, node := range slices.Backward(nodes) { // in reverse, so that a node the caller selected is tried first
		err = node.Ask(ctx, call)
		node.Close()
		if err == nil {
			break
		}
	}
	return err
}

func fetchKeyring(ctx context.Context, conn grpc.ClientConnInterface) (*Keyring, error) {
	in, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{})
	if err != nil {
		return nil, err
	}
	return NewKeyring(in)
}

// explainNoFailover wraps a failure to fetch the token keys with the reason why no other node was tried.
// Certificate errors are returned unchanged, because other nodes would fail in the same way.
func explainNoFailover(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	if !ok || certificateErrorText(callErr.Status.Message()) != "" {
		return err
	}
	callErr.Alone = true // there is no other node to try
	return problem.Errorf("token key: only your institution's own node can supply the key: %w", err)
}

// tokensForCheck returns the tokens that a check looks up for an identifier. It reuses buffer.
func (k *Keyring) tokensForCheck(s token.Subject, buffer []risk.TokenLookup) []risk.TokenLookup {
	s = token.SubjectForLookup(s)
	buffer = k.ring.AppendSubjectLookups(buffer[:0], s, k.scopes)
	if len(buffer) == 0 { // no range of this type is listed; still look up the exact identifier
		buffer = append(buffer, k.ring.ListSubject(s))
	}
	return buffer
}

// tokensForPayment is like tokensForCheck, but ends with the tokens under which counters may have earlier payments.
func (k *Keyring) tokensForPayment(s token.Subject, buffer []risk.TokenLookup) []risk.TokenLookup {
	const share = risk.MaxTokenLookups / risk.MaxSubjects
	buffer = k.tokensForCheck(s, buffer)
	limit := max(len(buffer), share)
	for i := 0; k.sendsClosedTokens && i < len(k.closed); i++ {
		buffer = k.closed[i].AppendSubjectLookups(buffer, token.SubjectForLookup(s), k.scopes)
	}
	return buffer[:min(len(buffer), limit)]
}

// makeSubject converts a normalised identifier to a check subject with its tokens.
func (k *Keyring) makeSubject(
	role string, s token.Subject, buffer []risk.TokenLookup,
) (*apiv1.Subject, []risk.TokenLookup) {
	buffer = k.tokensForCheck(s, buffer)
	return subjectWithTokens(role, s, buffer), buffer
}

func subjectWithTokens(role string, s token.Subject, buffer []risk.TokenLookup) *apiv1.Subject {
	out := &apiv1.Subject{Kind: s.Kind.String(), Role: role, Tokens: make([]*apiv1.AskedToken, len(buffer))}
	out.Acquirer = acquirerToSend(role, s)
	tokens := make([]apiv1.AskedToken, len(buffer))
	tokenBytes := make([]byte, 0, len(buffer)*len(risk.Token{}))
	for i := range buffer {
		a, t := &buffer[i], &tokens[i]
		tokenBytes = append(tokenBytes, a.Token[:]...)
		t.Epoch = uint32(a.Epoch)
		t.Token = tokenBytes[len(tokenBytes)-len(a.Token) : len(tokenBytes) : len(tokenBytes)]
		if a.Kind != s.Kind {
			t.Kind = a.Kind.String()
		}
		if a.Scope != (risk.Scope{}) {
			t.Scope = &apiv1.Scope{Family: uint32(a.Scope.Family), Length: uint32(a.Scope.Length)}
		}
		out.Tokens[i] = t
	}
	return out
}

// marksOf returns what a node cannot tell from the tokens of a check's subject.
func marksOf(s token.Subject) (isName, isPlaceholder bool) {
	// A node knows the tokens of the placeholders of other kinds; see [token.SubjectForLookup].
	isUnknownToNode := (s.Kind == risk.KindWallet || s.Kind == risk.KindEmail) && token.WhyNonIdentifying(s) == token.Placeholder
	return s.Weak(), isUnknownToNode || token.LacksID(s.Kind, s.Value) && token.WhyNonIdentifying(s) == token.Identifying
}

// newestEpochToken returns the token of one identifier under the newest epoch.
func (k *Keyring) newestEpochToken(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	s, err := NormaliseListed(kind, raw)
	if err != nil {
		return risk.TokenLookup{}, AsFieldError(err)
	}
	return k.ring.ListSubject(s), nil
}

// plainToken returns the second token of a new listing or protection of s, or zero if it needs none.
func (k *Keyring) plainToken(s token.Subject) risk.Token {
	if tokens := k.ring.PlainTokens(s); tokens != nil {
		return tokens[0].Token
	}
	return risk.Token{}
}

// findingTokens returns the tokens by which checks find a new listing of s, for each epoch in use.
func (k *Keyring) findingTokens(s token.Subject) []risk.TokenLookup {
	return append(k.ring.ListingTokens(s), k.ring.PlainTokens(s)...)
}

// exceptionTokens is like findingTokens, but also has those of the merchant behind a label.
func (k *Keyring) exceptionTokens(s token.Subject) []risk.TokenLookup {
	if merchant, isLabel := s.WithoutLabel(); isLabel {
		return append(k.findingTokens(s), k.ring.ListingTokens(merchant)...)
	}
	return k.findingTokens(s)
}

// ListingToken returns the token under which an identifier is listed or protected now.
func (k *Keyring) ListingToken(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	return k.newestEpochToken(kind, raw)
}

// exactTokens returns the tokens of the identifier itself, without its wider scopes.
func (k *Keyring) exactTokens(kind risk.Kind, raw string) ([]*apiv1.AskedListing, error) {
	s, err := NormaliseListed(kind, raw)
	if err != nil { // the first release may have accepted and listed this value
		legacy, legacyErr := token.NormaliseLegacy(kind, raw)
		if legacyErr != nil {
			return nil, AsFieldError(err)
		}
		s = legacy
	}
	return toRequestTokens(k.ring.ExactTokens(s)), nil
}

func toRequestTokens(lookups []risk.TokenLookup) (tokens []*apiv1.AskedListing) {
	for _, a := range lookups {
		tokens = append(tokens, &apiv1.AskedListing{Epoch: uint32(a.Epoch), Token: a.Token[:]})
	}
	return tokens
}

// AsFieldError formats a local validation error as just "field: text".
func AsFieldError(err error) error {
	if refusal, ok := errors.AsType[*risk.Error](err); ok && refusal.Field != "" {
		return &invalidFieldError{refusal}
	}
	return err
}

// invalidFieldError is a validation error found before the request was sent.
type invalidFieldError struct{ refusal *risk.Error }

func (e *invalidFieldError) Error() string { return e.refusal.Field + ": " + e.refusal.Text }

func (e *invalidFieldError) ProblemField() string { return e.refusal.Field }

// Chinese returns the refusal's Chinese text, or else the generic text for that kind of refusal.
func (e *invalidFieldError) Chinese() string {
	return cmp.Or(e.refusal.Chinese(), problem.Chinese(refusalHints[e.refusal.Kind]))
}

// widerTokens returns the additional tokens that a check looks up, such as those of enclosing IP prefixes.
func (k *Keyring) widerTokens(kind risk.Kind, raw string) ([]risk.TokenLookup, error) {
	s, err := NormaliseListed(kind, raw)
	if err != nil {
		return nil, err
	}
	exact := k.ring.ExactTokens(s)
	return slices.DeleteFunc(k.ring.AppendSubjectLookups(nil, s, k.scopes), func(a risk.TokenLookup) bool {
		return slices.Contains(exact, a)
	}), nil
}

// EpochUse has the number of listings under one token key.
type EpochUse struct {
	Number uint32
	// Live reports whether the epoch is open. Checks do not ask for tokens of a closed epoch, so they never find its
	// listings.
	Live bool
	// InForce counts the listings in force by the reporting id that made them.
	InForce map[string]uint64
	// Suspended counts the suspended listings of an open epoch.
	Suspended uint64
}

// Listings returns the number of all listings in force.
func (e *EpochUse) Listings() uint64 {
	total := uint64(0)
	for _, n := range e.InForce {
		total += n
	}
	return total
}

// EpochUses reads all listings, and returns the epochs that are open or have listings in force, with the oldest first.
func (c *Client) EpochUses(ctx context.Context) ([]*EpochUse, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	uses := map[uint32]*EpochUse{}
	use := func(number uint32) *EpochUse {
		if uses[number] == nil {
			uses[number] = &EpochUse{Number: number, InForce: map[string]uint64{}}
		}
		return uses[number]
	}
	for _, number := range network.Epochs {
		use(number).Live = true
	}
	now := wallclock.Now()
	err = c.Export(ctx, true, func(l *apiv1.Listing) error { // suspended listings come only with the ended ones
		if InForce(l, now) {
			use(l.Epoch).InForce[l.Reporter]++
		} else if listing.DecisionOf(l, now) == listing.Suspended && slices.Contains(network.Epochs, l.Epoch) {
			use(l.Epoch).Suspended++
		}
		return nil
	})
	var list []*EpochUse
	for _, u := range uses {
		list = append(list, u)
	}
	slices.SortFunc(list, func(a, b *EpochUse) int { return cmp.Compare(a.Number, b.Number) })
	return list, err
}

// maxEarlierSubjects is the maximum number of subjects in a call of FindEarlierTokens.
const maxEarlierSubjects = 1_000

// searchedSubject is an identifier, and the subject by which recorded checks are searched for it.
type searchedSubject struct {
	value  string
	hashed *apiv1.Subject
}

// addEarlierTokens adds the tokens of closed token keys to the subjects. No node hands out such a key, so the
// identifiers are sent to the node that supplies the keyring. Nothing is sent while no key is closed.
//
// If the node does not answer, or is that of a guest's host, the subjects stay as they are. A search
// then says from when it is complete.
func (c *Client) addEarlierTokens(ctx context.Context, subjects ...searchedSubject) {
	for batch := range slices.Chunk(subjects, maxEarlierSubjects) {
		keys, err := c.Keyring(ctx)
		if err != nil || slices.Min(keys.ring.Epochs()) <= 1 {
			return
		}
		request := &apiv1.FindEarlierTokensRequest{}
		for _, s := range batch {
			request.Subjects = append(request.Subjects, &apiv1.Subject{Kind: s.hashed.Kind, Value: s.value})
		}
		var response *apiv1.FindEarlierTokensResponse
		err = c.askNodeOfKeys(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			if isOwn, err := c.leadsToOwnNode(ctx, conn); !isOwn {
				return err
			}
			response, err = apiv1.NewDecisionsClient(conn).FindEarlierTokens(ctx, request)
			return err
		})
		if err != nil || len(response.GetSubjects()) != len(batch) {
			return
		}
		for i, s := range batch {
			s.hashed.Tokens = append(s.hashed.Tokens, response.Subjects[i].Tokens...)
		}
	}
}

// leadsToOwnNode reports whether the node behind a connection has a certificate of our institution.
func (c *Client) leadsToOwnNode(ctx context.Context, conn grpc.ClientConnInterface) (bool, error) {
	var node peer.Peer
	if _, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{}, grpc.Peer(&node)); err != nil {
		return false, err
	}
	return answeringInstitution(peer.NewContext(ctx, &node)) == c.institution(), nil
}
