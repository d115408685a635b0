package explain

import (
	"github.com/risknet/risknet/risk"

	"github.com/risknet/risknet/internal/i18n"
)

// DepartureWarning warns that a partner institution has been suspended or has left the network. Such a
// partner may never answer a fraud warning or a request to withhold a payment. The stage is
// "suspended" or "exited".
func DepartureWarning(partner, stage string) Text {
	if stage == risk.StageExited.String() {
		return i18n.Textf("%s has left the network and might not respond to holds and warnings; call that institution or the hub", partner)
	}
	return i18n.Textf("the hub has suspended %s, which might not respond to holds and warnings; call that institution or the hub", partner)
}
