package serving

import (
	"testing"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

func TestUnenforcedAnswersHaveTheResponseCodeForAllow(t *testing.T) {
	defaults := config.Default().ResponseCodes
	codes := NewResponseCodes(&defaults)
	for advice := risk.Allow; advice <= risk.Deny; advice++ {
		code, unenforcedCode := codes.codeFor(advice, false), codes.codeFor(advice, true)
		if isStopped := advice > risk.Observe; (code != "00") != isStopped || unenforcedCode != "00" {
			t.Errorf("%s: got code %q when enforced and %q when not", advice, code, unenforcedCode)
		}
	}
}
