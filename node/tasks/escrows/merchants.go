package escrows

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/moves"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Merchants looks up the tokens (keyed hashes of the merchant number) and the listings of
// merchants. [Network] implements it.
type Merchants interface {
	// Identify returns the tokens of the merchant in a request, and the acquirer's code as the
	// caller wrote it. scopesVersion matters only if the caller computed the tokens itself. It
	// tells [Checks] whether the caller knew all the kinds of ranges (scopes) that listings use.
	Identify(ctx context.Context, merchant *apiv1.Subject, scopesVersion uint64) (tokens []*apiv1.AskedToken, acquirer string, err error)
	// Listings returns the listings of tokens, and the ledger size at which they were read.
	Listings(tokens []*apiv1.AskedToken, now int64) (listings *escrow.Listings, ledgerSize uint64, err error)
	// Position returns the size of the ledger, and the number (epoch) of the newest token key.
	Position() (ledgerSize uint64, newestEpoch uint32)
	// AcquirerCode returns the acquirer's current code. Its merchants are blacklisted under that
	// code.
	AcquirerCode(acquirer string) string
	// IsLinked reports whether listings name an escrow's tokens, although its token key or its code has changed.
	IsLinked(state *escrow.State, now int64) bool
}

// Checks validates the subjects of a request in the same way as for a payment check.
// [serving.Service] implements it.
type Checks interface {
	StrictestListingAdvice(context.Context, *apiv1.CheckRequest, identity.Identity) (strictest risk.Advice, size uint64, err error)
}

// Network implements [Merchants] by reading the network's replicated state.
type Network struct {
	Env     *env.Env
	Store   *store.Store
	Checker *check.Checker
	Keys    *serving.Keys
	Checks  Checks

	mu    sync.Mutex
	moves *moves.Detector
}

// maxTokens limits the tokens of a merchant in a request. A merchant has one token for each
// combination of hash key and acquirer name.
const maxTokens = 128

func (n *Network) Identify(ctx context.Context, merchant *apiv1.Subject, scopesVersion uint64) (tokens []*apiv1.AskedToken, acquirer string, err error) {
	// Unread is an error text. The caller sets it if it could not parse the merchant number.
	if merchant.GetKind() != risk.KindMerchant.String() || merchant.Unread != "" || merchant.Value == "" && len(merchant.Tokens) == 0 || len(merchant.Tokens) > maxTokens || len(merchant.Acquirer) > risk.MaxInstitutionNameBytes {
		return nil, "", rpcerror.Errorf(problem.Invalid, `merchant: exactly one merchant is required, such as {"kind": "merchant", "value": "0102/4711"}`)
	}
	if _, _, err := n.Checks.StrictestListingAdvice(ctx, &apiv1.CheckRequest{Subjects: []*apiv1.Subject{merchant}, ScopesVersion: scopesVersion}, n.Env.Caller(ctx)); err != nil {
		return nil, "", err
	}
	if merchant.Value != "" {
		return n.tokensOf(merchant.Value)
	}
	for _, t := range merchant.Tokens {
		if len(t.Token) != len(risk.Token{}) || t.Kind != "" && t.Kind != merchant.Kind {
			return nil, "", rpcerror.Errorf(problem.Invalid, "merchant.tokens: each token must be a 16-byte merchant token")
		}
		tokens = append(tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
	}
	return tokens, merchant.Acquirer, nil
}

// tokensOf hashes a raw identifier with each of the node's token keys.
func (n *Network) tokensOf(value string) (tokens []*apiv1.AskedToken, acquirer string, err error) {
	lookups, err := n.Keys.ExactTokens(risk.KindMerchant, value)
	if err == nil {
		acquirer, err = serving.AcquirerOf(value)
	}
	if err != nil {
		return nil, "", rpcerror.Errorf(problem.Invalid, "merchant.value: %w", err)
	}
	for _, lookup := range lookups {
		tokens = append(tokens, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	return tokens, acquirer, nil
}

func (n *Network) Listings(tokens []*apiv1.AskedToken, now int64) (*escrow.Listings, uint64, error) {
	view, reader, epochsInUse := n.Checker.Load(), n.Store.Reader(), n.epochsInUse()
	listings, seen := &escrow.Listings{Policy: view.Policy(), Now: max(now, view.Time)}, map[risk.ListingID]bool{}
	for _, lookup := range n.lookupsOf(tokens) {
		if !slices.Contains(epochsInUse, lookup.Epoch) {
			continue // checks ignore tokens of retired keys too
		}
		list, _, err := reader.StandingAt(view.Version, lookup.Kind, lookup.Token, listings.Now)
		if err != nil {
			return nil, 0, env.InternalError(err)
		}
		for i := range list {
			successor, err := moves.NewDetector(n.Store, n.Env.Converter).Successor(view.Version, &list[i], listings.Now)
			if err != nil {
				return nil, 0, env.InternalError(err)
			}
			if id := list[i].Listing.ID; !seen[id] && successor == nil { // a move is no end
				listings.All, seen[id] = append(listings.All, &list[i]), true
			}
		}
		listings.IsProtected = listings.IsProtected || view.Protects(lookup, listings.Now)
	}
	return listings, view.Head.Size, nil
}

// lookupsOf returns a merchant's tokens, and the forms in which the listings of later keys name them.
func (n *Network) lookupsOf(tokens []*apiv1.AskedToken) (lookups []risk.TokenLookup) {
	for _, t := range tokens {
		if len(t.Token) != len(risk.Token{}) {
			continue
		}
		lookups = append(lookups, risk.TokenLookup{Kind: risk.KindMerchant, Epoch: risk.Epoch(t.Epoch), Token: risk.Token(t.Token)})
		for epoch, former := range n.Env.Converter.Convert(risk.Epoch(t.Epoch), risk.Token(t.Token)) {
			lookups = append(lookups, risk.TokenLookup{Kind: risk.KindMerchant, Epoch: epoch, Token: former})
		}
	}
	return lookups
}

func (n *Network) IsLinked(state *escrow.State, now int64) bool {
	view, keys := n.Checker.Load(), n.Keys.Current()
	oldest, _ := keys.Epochs()
	isCodeLinked := n.AcquirerCode(state.Acquirer) == state.Acquirer || keys.IsAbsorbed(state.Acquirer)
	listings, _, err := n.Listings(state.Tokens, now)
	if err != nil || view.Protocol() < risk.FirstProtocolWithFormerTokens || !isCodeLinked || escrow.NewestToken(state.Tokens).GetEpoch() < uint32(oldest) {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.moves == nil {
		n.moves = moves.NewDetector(n.Store, n.Env.Converter)
	}
	return !slices.ContainsFunc(listings.All, func(detail *risk.ListingDetail) bool { // v0.10.0 moves a listing without a link
		hasMoved, err := n.moves.HasMoved(view, detail, now)
		return err != nil || hasMoved
	})
}

// epochsInUse returns the numbers of the token keys that are still in use, newest first. The number
// of a key is called its epoch.
func (n *Network) epochsInUse() []risk.Epoch {
	if keys := n.Keys.Current(); keys != nil && keys.Ring != nil {
		return keys.Ring.Epochs()
	}
	return nil
}

func (n *Network) Position() (ledgerSize uint64, newestEpoch uint32) {
	if epochs := n.epochsInUse(); len(epochs) > 0 {
		newestEpoch = uint32(epochs[0])
	}
	return n.Checker.Load().Head.Size, newestEpoch
}

func (n *Network) AcquirerCode(acquirer string) string {
	if acquirer == "" {
		return ""
	}
	normalized, err := serving.AcquirerOf(acquirer + "/1") // a dummy merchant number makes the code parsable
	if err != nil {
		return acquirer
	}
	code, _ := n.Keys.Permits.Acquirer(normalized)
	return cmp.Or(code, normalized)
}

// newMerchantEvent returns an event with the tokens of one of the institution's own merchants.
// Ownership cannot be fully verified, so a merchant is rejected only if its acquirer code belongs
// to another institution that runs a node.
func (s *Service) newMerchantEvent(ctx context.Context, merchant *apiv1.Subject, scopesVersion uint64) (*escrow.Event, error) {
	tokens, acquirer, err := s.Merchants.Identify(ctx, merchant, scopesVersion)
	if err != nil {
		return nil, err
	}
	names, err := s.institutions()
	if err != nil {
		return nil, err
	}
	code := s.Merchants.AcquirerCode(acquirer)
	if i := slices.IndexFunc(names, func(name string) bool { return s.Merchants.AcquirerCode(name) == code }); i >= 0 && code != s.Merchants.AcquirerCode(s.Institution()) {
		return nil, rpcerror.Errorf(problem.Invalid, "merchant: this merchant belongs to %s; you can start an escrow only for your own merchants. For your customers' orders, request holds (risknet hold ask)", names[i])
	}
	return &escrow.Event{Tokens: tokens, Acquirer: code, By: s.Caller(ctx).Name}, nil
}

// mustReenterMerchantNumber reports whether a person must reenter an escrow's merchant number, because its token has
// changed and no listing names the old one. The node does not store the number.
func (s *Service) mustReenterMerchantNumber(state *escrow.State) bool {
	_, epoch := s.Merchants.Position()
	return state.End == nil && (!state.HasEpoch(epoch) || s.Merchants.AcquirerCode(state.Acquirer) != state.Acquirer) && !s.Merchants.IsLinked(state, s.now())
}

// OldestEpoch returns the oldest token key on which an open escrow depends, or 0.
func (s *Service) OldestEpoch() (oldest uint32) {
	for _, state := range s.states() {
		if epoch := escrow.NewestToken(state.Tokens).GetEpoch(); state.End == nil {
			oldest = min(cmp.Or(oldest, epoch), epoch)
		}
	}
	return oldest
}
