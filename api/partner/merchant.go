package partner

import (
	"bytes"
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// MaxMerchantTokens is the maximum number of merchant tokens in a hold request. A token is a keyed
// hash of the merchant's identifier, and its epoch says which key was used.
const MaxMerchantTokens = 16

// MerchantTokens returns the tokens to send in a hold request. It removes duplicates, sorts the newest epoch first, and keeps
// at most MaxMerchantTokens.
func MerchantTokens(tokens []*apiv1.AskedToken) (unique []*apiv1.AskedToken) {
	for _, t := range tokens {
		if single := []*apiv1.AskedToken{{Epoch: t.GetEpoch(), Token: t.GetToken()}}; !SameMerchant(unique, single) {
			unique = append(unique, single...)
		}
	}
	slices.SortStableFunc(unique, func(a, b *apiv1.AskedToken) int { return cmp.Compare(b.Epoch, a.Epoch) })
	return unique[:min(len(unique), MaxMerchantTokens)]
}

// SameMerchant reports whether two token lists identify the same merchant, that is, have a token in
// common.
func SameMerchant(a, b []*apiv1.AskedToken) bool {
	return slices.ContainsFunc(a, func(x *apiv1.AskedToken) bool {
		return slices.ContainsFunc(b, func(y *apiv1.AskedToken) bool { return bytes.Equal(x.Token, y.Token) })
	})
}

// HaveCommonEpoch reports whether both lists have a token made with the same key. If they do not, their
// tokens differ even for the same merchant.
func HaveCommonEpoch(a, b []*apiv1.AskedToken) bool {
	return slices.ContainsFunc(a, func(x *apiv1.AskedToken) bool {
		return slices.ContainsFunc(b, func(y *apiv1.AskedToken) bool { return x.Epoch == y.Epoch })
	})
}

// PaidMerchant returns the tokens of the merchant that was paid, according to the stored result of
// a payment check. It returns nil unless there is exactly one such merchant.
func PaidMerchant(decision *apiv1.Decision) (tokens []*apiv1.AskedToken) {
	isMerchant := func(s *apiv1.Subject) bool { return s.Kind == risk.KindMerchant.String() && len(s.Tokens) > 0 }
	hasPayee := slices.ContainsFunc(decision.Subjects, func(s *apiv1.Subject) bool { return isMerchant(s) && s.Role == risk.RolePayee.String() })
	for _, s := range decision.Subjects {
		if !isMerchant(s) || s.Role == risk.RolePayer.String() || hasPayee && s.Role != risk.RolePayee.String() {
			continue
		}
		if tokens != nil && !SameMerchant(tokens, s.Tokens) {
			return nil
		}
		tokens = MerchantTokens(s.Tokens)
	}
	return tokens
}

// MerchantOfOrder returns the merchant's tokens, given the stored payment checks for one purchase
// order. It returns nil if the checks identify different merchants, which can happen because
// unrelated payments may share an order number.
func MerchantOfOrder(decisions []*apiv1.Decision) (tokens []*apiv1.AskedToken) {
	for _, decision := range decisions {
		paid := PaidMerchant(decision)
		if tokens != nil && paid != nil && !SameMerchant(tokens, paid) {
			return nil
		}
		tokens = MerchantTokens(append(tokens, paid...))
	}
	return tokens
}

func validateMerchant(tokens []*apiv1.AskedToken) error {
	if len(tokens) > MaxMerchantTokens || slices.ContainsFunc(tokens, func(t *apiv1.AskedToken) bool { return len(t.GetToken()) != len(risk.Token{}) }) {
		return problem.Errorf("merchant_tokens: specify at most %d tokens of %d bytes each", MaxMerchantTokens, len(risk.Token{}))
	}
	return nil
}
