package try

import (
	"fmt"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
)

// exampleMerchant is not one of the merchants that the demo's story reports.
const exampleMerchant = "0102/4711"

// sharingCommands returns captioned commands for a POSIX shell, in which two members report a merchant
// and each sees the effect of the other's report.
func sharingCommands(program string, profiles map[string]string, nodes int) (string, error) {
	a, b := profiles[firstReporter(nodes)], profiles[acquirerProfile]
	profile, err := client.LoadProfile(b)
	if err != nil {
		return "", err
	}
	// Without --yes, the confirmation would read the next pasted line as its answer.
	const report = "list add --kind merchant " + exampleMerchant + " --code 12 --yes"
	const check = "check --subject payee.merchant=" + exampleMerchant
	program = problem.ShellQuote(shortProgramName(program))
	var text strings.Builder
	for _, step := range []struct{ caption, profile, arguments string }{
		{cli.Tr("Institution A reports a merchant:"), a, report},
		{cli.Tr("Institution B checks that merchant, and gets step_up:"), b, check},
		{cli.Tr("B reports the merchant too:"), b, report},
		{cli.Tr("Now A, like every other institution, gets deny:"), a, check},
	} {
		fmt.Fprintf(&text, "%s\n  %s --profile %s \\\n    %s\n", step.caption, program, problem.ShellQuote(step.profile), step.arguments)
	}
	fmt.Fprintf(&text, "%s\n%s", cli.Tr("A payment system sends its checks as JSON:"), curlCommand(profile, "payee", "merchant", exampleMerchant))
	return text.String(), nil
}

// firstReporter returns a member that does not use the last node, which the demo stops from time to time.
func firstReporter(nodes int) string {
	if nodes == 3 {
		return "member-3" // a guest at the hub's node
	}
	return "member-2"
}
