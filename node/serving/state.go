package serving

import (
	"errors"
	"fmt"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Source returns a [check.Source] that reads from the store.
func Source(r *store.Reader) check.Source { return &source{r} }

type source struct{ *store.Reader }

var (
	_ check.HintSource       = (*source)(nil)
	_ check.TruncatingSource = (*source)(nil)
)

// Standing implements [check.Source]. It returns all of a token's listings, including ended ones,
// and a checksum with which the checker detects changes.
func (s *source) Standing(version uint64, kind risk.Kind, token risk.Token) ([]risk.ListingDetail, check.ListingChecksum, error) {
	return s.StandingAt(version, kind, token, 0)
}

func (s *source) StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) ([]risk.ListingDetail, check.ListingChecksum, error) {
	list, sum, err := s.Reader.StandingAt(version, kind, token, now)
	if errors.Is(err, store.ErrVersionGone) {
		return nil, 0, fmt.Errorf("%w: %w", check.ErrGone, err)
	}
	return list, sum, err
}

func (s *source) Tokens(version uint64, yield func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	err := s.Reader.Tokens(version, yield)
	if errors.Is(err, store.ErrVersionGone) {
		return fmt.Errorf("%w: %w", check.ErrGone, err)
	}
	return err
}

// BatchOf converts the changes of a store transaction to a batch for the checker. It omits changes
// to the rules and the policy.
func BatchOf(changes store.TransactionChanges) check.Batch {
	return check.Batch{Version: changes.Version, Head: changes.Head, Time: changes.Time, Protocol: changes.Protocol,
		Linked: toKeySums(changes.Linked), Unlinked: toKeySums(changes.Unlinked), Hints: changes.Hints}
}

func toKeySums(list []store.TokenChange) []check.KeySum {
	if len(list) == 0 {
		return nil
	}
	keys := make([]check.KeySum, len(list))
	for i, t := range list {
		keys[i] = check.KeySum{Key: check.Key{Kind: t.Kind, Token: t.Token}, Sum: t.Delta}
	}
	return keys
}

// WholeState returns the store's entire state as one batch, to initialise a checker. A partially
// rolled out rule set is included in shadow mode, so it does not affect answers.
func WholeState(st *store.Store) (check.Batch, error) { return StateForInstitution(st, "") }

// StateForInstitution returns the state as it applies at the given institution. It differs from WholeState only in the
// rule sets.
func StateForInstitution(st *store.Store, institution string) (check.Batch, error) {
	batch := check.Batch{Version: st.Version(), Head: st.Head()}
	if err := FillRules(&batch, st, institution); err != nil {
		return check.Batch{}, err
	}
	clock, err := st.Clock()
	if err != nil {
		return check.Batch{}, err
	}
	batch.Time = clock.Time
	network, err := st.Network()
	if err != nil {
		return check.Batch{}, err
	}
	if network != nil {
		batch.Protocol = network.Protocol
	}
	if batch.Policy, err = st.Policy(); err != nil {
		return check.Batch{}, err
	}
	batch.Protected, err = Protections(st)
	return batch, err
}

// Protections returns the protected subjects, which a member institution's report cannot block. The
// slice is never nil, because in a check.Batch nil means "unchanged", and only an empty slice
// removes the last protection.
func Protections(st *store.Store) ([]*risk.ProtectionDetail, error) {
	list, _, err := st.Protections()
	if err != nil {
		return nil, err
	}
	return append([]*risk.ProtectionDetail{}, list...), nil
}
