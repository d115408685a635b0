package usecase

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// CardCopiesOf returns the copy that an account's card has of its exception, for a caller without the account
// number. The copy is the only card exception from the same change. The result is empty if there is none.
func CardCopiesOf(account *apiv1.Override, all []*apiv1.Override) (copies []*apiv1.Override) {
	if account.Kind != risk.KindAccount.String() || account.Origin == nil || len(account.Tokens) == 0 {
		return nil
	}
	for _, o := range all {
		isSameChange := o.Origin.GetAtMs() == account.Origin.AtMs && o.Advice == account.Advice &&
			o.ExpiresAtMs == account.ExpiresAtMs && o.Comment == account.Comment
		if isSameChange && o.Kind == risk.KindCard.String() && len(o.Tokens) > 0 && o.Tokens[0].Epoch == account.Tokens[0].Epoch {
			copies = append(copies, o)
		}
	}
	if len(copies) > 1 { // a program has set many exceptions at once
		return nil
	}
	return copies
}
