package decision

import (
	"bytes"
	"strings"
	"testing"

	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/risk"
)

// The same risk code can mean one risk type for merchants and another for persons. If a script
// reports persons with such a code, the command must keep using the merchant type, as earlier
// releases did, and print a warning.
func TestFraudReportWarnsOfAmbiguousRiskType(t *testing.T) {
	for _, test := range []struct {
		args string
		code uint16
		want string // substring of the warning; empty for none
	}{
		{"--subject payee.account --code 9", 9, "code 09 was read as a merchant risk type"},
		{"--subject payee.merchant --subject payee.account --code 4", 4, ""},
		{"--subject payee.account --code 4 --code-table merchant", 4, ""},
		{"--subject payee.account --code 13 --code-table person", 1013, ""},
		{"--subject payee.account --code 协助转移赃款", 1013, ""},
		{"--subject payee.account", 99, ""},
	} {
		cmd := newDecisionReportCommand()
		var output bytes.Buffer
		cmd.SetErr(&output)
		if err := cmd.ParseFlags(strings.Fields(test.args)); err != nil {
			t.Fatal(err)
		}
		template, err := shared.ReportTemplate(cmd, "")
		if err != nil || template.Item.Code != test.code || test.want == "" != (output.Len() == 0) || !strings.Contains(output.String(), test.want) {
			t.Errorf("%s: got code %d, %q, %v; want code %d, %q", test.args, template.Item.Code, output.String(), err, test.code, test.want)
		}
		if template.Body.Part != risk.CaseRoleSuspect {
			t.Errorf("%s: got role %s, want suspect", test.args, template.Body.Part)
		}
	}
}
