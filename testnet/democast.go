package testnet

import (
	"cmp"

	"github.com/risknet/risknet/jobs/demostory"
)

// The profiles of the story's members. A member without a node is a guest at the hub's node.
const (
	acquirer = "member-1"
	wallet   = "member-2"
	bank     = "member-3"
)

var storyMembers = []string{acquirer, wallet, bank}

// names returns the names of the story's institutions, by profile.
func (d *Demo) names() map[string]string {
	return map[string]string{
		hubName:     d.localize(demostory.Hub),
		acquirer:    d.localize(demostory.Acquirer),
		wallet:      d.localize(demostory.Wallet),
		bank:        d.localize(demostory.Bank),
		auditorName: d.localize(demostory.Auditor),
	}
}

// nameOf returns the name of a profile's institution.
func (d *Demo) nameOf(profile string) string { return cmp.Or(d.names()[profile], profile) }
