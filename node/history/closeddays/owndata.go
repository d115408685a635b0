package closeddays

import (
	"github.com/risknet/risknet/node/base/owndata"
)

// register declares the closed days as a kind of own data.
func (k *Keeper) register() {
	k.copyStep = &owndata.CopyStep{Name: "closed days", Run: k.exchangeIfDue}
	k.OwnData.Register(owndata.Kind{
		Name: "closed-days", Files: []string{"figures"}, Copy: k.copyStep,
		Save: k.days.snapshot, Restore: k.restore,
	})
}
