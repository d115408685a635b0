package decisions

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// searchedKeys says under which token keys a search knows its subject. The search cannot tell whether a record
// with only other keys is about that subject.
type searchedKeys struct {
	kind   risk.Kind
	epochs []risk.Epoch // empty without a subject, or if the caller has left out an epoch
}

func searchedKeysOf(subject *apiv1.Subject) (keys searchedKeys) {
	if subject == nil {
		return keys
	}
	keys.kind, _ = risk.ParseKind(subject.GetKind()) // the filter has validated it
	for _, t := range subject.GetTokens() {
		if t.Epoch == 0 {
			return searchedKeys{}
		}
		if !slices.Contains(keys.epochs, risk.Epoch(t.Epoch)) {
			keys.epochs = append(keys.epochs, risk.Epoch(t.Epoch))
		}
	}
	return keys
}

// cannotMatch reports whether a decision has a subject of the searched kind, but only under other keys.
func (k *searchedKeys) cannotMatch(record []byte) bool {
	switch {
	case len(k.epochs) == 0 || !isDecision(record):
		return false
	case record[0] != kindDecision:
		return checklog.HasOnlyOtherEpochs(record, k.kind, k.epochs)
	case slices.Contains(k.epochs, 1): // decoding is slow, and the search has the oldest key
		return false
	}
	d, _ := ReadDecision(record) // a search skips what it cannot decode
	var hasKind, hasEpoch bool
	for _, subject := range d.GetSubjects() {
		for _, t := range subject.Tokens {
			hasKind = hasKind || subject.Kind == k.kind.String()
			hasEpoch = hasEpoch || slices.Contains(k.epochs, risk.Epoch(t.Epoch))
		}
	}
	return hasKind && !hasEpoch
}
