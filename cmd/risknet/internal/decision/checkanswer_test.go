package decision

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestOwnRuleSetIsNamedOnlyIfItChangesTheAdvice(t *testing.T) {
	for networkAdvice, isNamed := range map[string]bool{"allow": true, "deny": false} {
		answer := apiv1.Answer{Advice: "deny"}
		answer.OwnRules, answer.NetworkAdvice, answer.Shadow = "ab12", networkAdvice, []string{"own/new"}
		var out strings.Builder
		printOwnRules(&out, answer)
		if got := out.String(); strings.Contains(got, "ab12") != isNamed || !strings.Contains(got, "own/new") {
			t.Errorf("the network advises %s: got %q", networkAdvice, got)
		}
	}
}
