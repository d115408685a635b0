package client

import "github.com/risknet/risknet/risk/mask"

// maskNote masks the note of a change that names its target by id, such as a lift. Every member can read the
// note. The target's identifier is unknown here, so everything that is written like one is masked.
func maskNote(note string) string { return mask.Addresses(mask.Merchants(mask.Text(note))) }
