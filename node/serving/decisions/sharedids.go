package decisions

import (
	"context"
	"math"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// Shops number their own orders, so thousands of payments can share a transaction id. The indexes therefore also have
// the id together with each token of the payee. A check without a payee has it with the zero token.

func payeeKey(transactionKey uint64, payee risk.Token) uint64 {
	return mixBits(transactionKey ^ checklog.TokenKey(payee))
}

// appendCheckKeys implements [recordlog.Options.MoreKeys] for the logs of answers.
func appendCheckKeys(keys []uint64, record []byte) []uint64 {
	transactionKey := keys[len(keys)-1]
	keys = checklog.AppendKeys(keys, record)
	if transactionKey == 0 {
		return keys
	}
	count := len(keys)
	if checklog.IsFor(checklog.Decisions|checklog.Refunds, record) {
		checklog.EachPayeeToken(record, func(token risk.Token) { keys = append(keys, payeeKey(transactionKey, token)) })
	}
	if len(keys) == count {
		keys = append(keys, payeeKey(transactionKey, risk.Token{}))
	}
	return keys
}

// appendFindingKeys implements [recordlog.Options.MoreKeys] for the Findings log.
func appendFindingKeys(keys []uint64, record []byte) []uint64 {
	d, _ := ReadDecision(record) // a search skips what it cannot decode
	if d == nil {
		return appendHourKey(keys, record)
	}
	transactionKey, payees := keys[len(keys)-1], payeeTokens(d.Subjects)
	if len(payees) == 0 {
		payees = []risk.Token{{}}
	}
	for _, token := range payees {
		keys = append(keys, payeeKey(transactionKey, token))
	}
	return keys
}

func payeeTokens(subjects []*apiv1.Subject) (tokens []risk.Token) {
	for _, s := range subjects {
		kind, _ := risk.ParseKind(s.Kind) // zero for a name that only a newer node knows
		role, _ := risk.ParseRole(s.Role)
		for _, t := range s.Tokens {
			if checklog.IdentifiesPayee(role, kind) && !s.Placeholder && t.Kind == "" && len(t.Token) == len(risk.Token{}) {
				tokens = append(tokens, risk.Token(t.Token))
			}
		}
	}
	return tokens
}

// findAtPayees is like findByTransactionID, but leaves out most answers at other payees.
func (s *search) findAtPayees(ctx context.Context, payees []risk.Token) (isComplete bool, err error) {
	key, logs := TransactionKey(s.transactionID), s.archive.logs
	since := min(max(s.from, logs.Allowed.KeysSince(), logs.Advised.KeysSince()), s.to)
	if s.from < since { // even an empty period would read all records with the key from the file around it
		if isComplete, err := s.findByKey(ctx, key, s.from, since); err != nil || !isComplete {
			return false, err
		}
	}
	for _, token := range append(payees, risk.Token{}) {
		if isComplete, err := s.findByKey(ctx, payeeKey(key, token), since, s.to); err != nil || !isComplete {
			return false, err
		}
		if err := s.addCopies(ctx, payeeKey(key, token), s.from, math.MaxInt64); err != nil {
			return false, err
		}
	}
	err = s.addCopies(ctx, key, s.from, logs.Findings.KeysSince())
	s.sort()
	s.found = slices.CompactFunc(s.found, func(a, b *apiv1.Decision) bool { return a.Id == b.Id })
	return true, err
}

// hasPayee reports whether one of the answers names one of the payees.
func hasPayee(answers []*apiv1.Decision, payees []risk.Token) bool {
	isPayee := func(token risk.Token) bool { return slices.Contains(payees, token) }
	return slices.ContainsFunc(answers, func(d *apiv1.Decision) bool { return slices.ContainsFunc(payeeTokens(d.Subjects), isPayee) })
}
