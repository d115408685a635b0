package payers

import (
	"hash/maphash"
	"math"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// aliasEpoch belongs to no token key, so an alias never contradicts a stored identifier.
const aliasEpoch = math.MaxUint32

// Alias returns the payer of a row that has only an invalid identifier, such as a masked card.
func Alias(kind risk.Kind, text string) payment.Parties {
	return payment.Parties{{Hash: maphash.String(orderSeed, text), Epoch: aliasEpoch, Kind: kind, Role: risk.RolePayer}}
}

func (r *Row) hasAlias() bool { return len(r.Payer) == 1 && r.Payer[0].Epoch == aliasEpoch }

// findSharedAliases returns the aliases behind which the stored payments show more than one payer.
func (j *join) findSharedAliases(file *File, payee payment.Parties) (map[payment.Identifier]bool, error) {
	isShared := map[payment.Identifier]bool{}
	if file == nil || !file.hasAliases {
		return isShared, nil
	}
	owners := map[payment.Identifier]payment.Parties{}
	err := file.visitRows(payee, func(row *Row) bool {
		if known := j.find(row); known != nil && row.hasAlias() {
			alias, owner := row.Payer[0], payment.Parties{known.Parties.Payer()}
			isShared[alias] = isShared[alias] || owners[alias].Differ(owner)
			owners[alias] = owner
		}
		return true
	})
	return isShared, err
}
