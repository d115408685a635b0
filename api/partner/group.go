package partner

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A group is a set of holds that an institution requested together. Each hold covers one purchase
// order, and all orders belong to the same merchant. Each hold has its own messages and state, so a
// node that does not support groups handles the holds one by one.

// MaxGroup is the largest number of holds that an institution can ask for in one request.
const MaxGroup = 2_000

// GroupOf returns the group id of a request, or "" if it has no group. A request that cites a
// police or court order is never in a group, because a person must review it individually.
//
// The id is a hash of both institutions' names and the terms that the holds share. A sender
// therefore cannot add a hold with different terms to a group, or add a hold to another
// institution's group.
func GroupOf(request *apiv1.PartnerMessage) string {
	if request.What != Ask || request.Group == "" || request.Reference != "" {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %d %d", request.Group, request.From, request.To, request.Currency, request.Code, request.Hours))
	return hex.EncodeToString(sum[:IDBytes])
}

// Answerable filters a group, keeping the holds that can still receive the given answer. The answer
// is [Allow] or [Refused]. A request that was allowed can still be refused until the money is
// actually held.
func Answerable(group []*apiv1.Hold, answer string) []*apiv1.Hold {
	return slices.DeleteFunc(slices.Clone(group), func(h *apiv1.Hold) bool {
		return !h.Received || h.State != Asked || answer == Allow && h.AllowedBy != ""
	})
}

// Sum returns the total amount of the holds, in minor currency units. Each hold contributes the
// amount held, or the amount requested if no money was held. The total is zero if the holds have
// different currencies.
func Sum(holds []*apiv1.Hold) (minor int64, currency string) {
	for _, h := range holds {
		if h.Currency != holds[0].Currency {
			return 0, ""
		}
		minor, currency = minor+min(cmp.Or(h.Held, h.Amount), math.MaxInt64-minor), h.Currency // avoid overflow: the amounts come from a partner
	}
	return minor, currency
}
