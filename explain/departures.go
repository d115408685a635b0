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
		return i18n.Textf("%s has left the network, and might not answer holds and warnings; phone that institution or the hub", partner)
	}
	return i18n.Textf("the hub has suspended %s, which might not answer holds and warnings; phone that institution or the hub", partner)
}
