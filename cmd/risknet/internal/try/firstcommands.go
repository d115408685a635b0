package try

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/testnet"
)

// exampleCard is a well-known test number, which belongs to nobody.
const exampleCard = "4111111111111111"

// firstCommands returns two captioned commands for a POSIX shell. One blocks a card at the profile's
// node, and the other checks a payment with that card.
func firstCommands(program, profilePath string) (string, error) {
	profile, err := client.LoadProfile(profilePath)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	// Without --yes, the confirmation would read the next pasted line as its answer.
	fmt.Fprintf(&text, `%s
  %s --profile %s \
    list add --kind card %s --code 1004 --here deny --yes
`, cli.Tr("Block a stolen card (any valid card number works):"), problem.ShellQuote(shortProgramName(program)), problem.ShellQuote(profilePath), exampleCard)
	fmt.Fprintf(&text, "%s\n%s", cli.Tr("Check a payment with that card:"), curlCommand(profile, "payer", "card", exampleCard))
	return text.String(), nil
}

// curlCommand returns a command that checks a payment of 99 yuan with one subject at the profile's node.
func curlCommand(profile *client.Profile, role, kind, value string) string {
	return fmt.Sprintf(`  curl https://%s/risknet.v1.Checks/Check --noproxy '*' --cacert %s \
    --cert %s --key %s \
    -H 'Content-Type: application/json' \
    -d '{"payment":{"amount":9900,"currency":"CNY"},"subjects":[{"role":%q,"kind":%q,"value":%q}]}'
`, profile.HTTP, problem.ShellQuote(profile.CA), problem.ShellQuote(profile.Certificate), problem.ShellQuote(profile.Key), role, kind, value)
}

// noteFirstCommands prints the first commands for a test network. The network is running, so an error
// does not fail the command.
func noteFirstCommands(cmd *cobra.Command, p *testnet.Processes) {
	owner := p.Nodes[min(1, len(p.Nodes)-1)].Institution // a member, unless the hub runs that node too
	commands := ""
	program, err := lastingProgram(p.Dir)
	if err == nil {
		commands, err = firstCommands(program, p.Profiles[owner])
	}
	if err != nil {
		cli.Note(cmd, "the example commands could not be prepared: %v", usecase.CauseText(err))
		return
	}
	fmt.Fprint(cmd.ErrOrStderr(), "\n", commands)
}

// goRunProgram matches the path of a temporary program that "go run" deletes when it exits.
var goRunProgram = regexp.MustCompile(`/go-build\d+/b\d+/exe/[^/]+$`)

// lastingProgram returns a path at which this program can be run after it has exited. After "go run",
// that is a link or a copy in dir.
func lastingProgram(dir string) (string, error) {
	program, err := os.Executable()
	if err != nil || !goRunProgram.MatchString(filepath.ToSlash(program)) {
		return program, err
	}
	kept := filepath.Join(dir, "bin", filepath.Base(program))
	if err := os.MkdirAll(filepath.Dir(kept), 0o700); err != nil {
		return "", err
	}
	if os.Link(program, kept) == nil {
		return kept, nil
	}
	content, err := os.ReadFile(program) // the two paths may be on different file systems
	if err != nil {
		return "", err
	}
	return kept, os.WriteFile(kept, content, 0o700) //nolint:gosec // a program must be executable
}

// shortProgramName returns "risknet" if the PATH leads to program, and otherwise program.
func shortProgramName(program string) string {
	if found, err := exec.LookPath("risknet"); err == nil && found == program {
		return "risknet"
	}
	return program
}
