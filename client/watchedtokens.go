package client

import (
	"context"
	"slices"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// watchReader computes the tokens under which a watch finds the same listings as a check.
//
// A check also looks up former tokens: those of an older key, another institution code or an earlier spelling.
// They get no new listings, and would multiply the size of a watch list, so only the listed ones are watched.
type watchReader struct {
	keys   *Keyring
	kind   risk.Kind
	listed func() (map[risk.Token]bool, error) // the tokens of the listings that have not ended
}

func (c *Client) newWatchReader(ctx context.Context, keys *Keyring, kind risk.Kind) *watchReader {
	return &watchReader{keys, kind, sync.OnceValues(func() (map[risk.Token]bool, error) { return c.listedTokens(ctx, kind) })}
}

func (c *Client) listedTokens(ctx context.Context, kind risk.Kind) (map[risk.Token]bool, error) {
	listed := map[risk.Token]bool{}
	_, err := c.Find(ctx, &apiv1.FindListingsRequest{Kind: kind.String(), Ended: true}, func(page *apiv1.FindListingsResponse) error {
		for _, l := range page.Listings {
			for _, t := range [][]byte{l.Token, l.PlainToken} {
				if l.EndedAtMs == 0 && len(t) == len(risk.Token{}) {
					listed[risk.Token(t)] = true
				}
			}
		}
		return nil
	})
	return listed, err
}

// read calls visit with each readable row, and those of its tokens that no earlier row had.
func (r *watchReader) read(rows *RowReader, exact bool, reject func(line int, err error), visit func([]risk.TokenLookup, Row)) error {
	var searchErr error
	isSeen := map[risk.Token]bool{}
	err := r.keys.newCustomerRun(r.kind, exact).eachCustomer(rows, reject, func(s token.Subject, row Row) {
		lookups := []risk.TokenLookup{r.keys.ring.ListSubject(s)}
		if !isSeen[lookups[0].Token] { // or the related tokens would follow another subject
			lookups = append(lookups, r.keys.relatedTokens(s)...)
		}
		if plain := r.keys.ring.PlainTokens(s); plain != nil {
			lookups = append(lookups, plain[0])
		}
		if merchant, isLabel := s.WithoutLabel(); isLabel {
			lookups = append(lookups, r.keys.ring.ListSubject(merchant))
		}
		for _, former := range r.keys.ring.ExactTokens(s) {
			if slices.Contains(lookups, former) {
				continue
			}
			var listed map[risk.Token]bool
			if listed, searchErr = r.listed(); listed[former.Token] {
				lookups = append(lookups, former)
			}
		}
		lookups = slices.DeleteFunc(lookups, func(l risk.TokenLookup) bool { return isSeen[l.Token] })
		for _, lookup := range lookups {
			isSeen[lookup.Token] = true
		}
		visit(lookups, row)
	})
	if err != nil {
		return err
	}
	return searchErr
}

// relatedTokens returns the tokens of the related kind that a check of s looks up.
func (k *Keyring) relatedTokens(s token.Subject) []risk.TokenLookup {
	kind := risk.RelatedKind(s.Kind)
	if kind == 0 {
		return nil
	}
	lookups := k.ring.AppendSubjectLookups(nil, s, token.ScopesInUse{})
	return slices.DeleteFunc(lookups, func(l risk.TokenLookup) bool { return l.Kind != kind })
}

// watchedToken sets the kind only for a related token in a watch list of kind.
func watchedToken(kind risk.Kind, lookup risk.TokenLookup) *apiv1.AskedToken {
	asked := askedToken(lookup)
	if lookup.Kind != 0 && lookup.Kind == risk.RelatedKind(kind) {
		asked.Kind = lookup.Kind.String()
	}
	return asked
}
