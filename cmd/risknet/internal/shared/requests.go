package shared

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/joining"
	"github.com/risknet/risknet/risk"
)

// ReadRequest reads a request whose fingerprint the user knows.
func ReadRequest(cmd *cobra.Command, path string) (*joining.Request, error) {
	r, err := joining.ReadRequest(path)
	if err != nil {
		return nil, err
	}
	return r, cli.VerifyFingerprint(cmd, r.Fingerprint().Verify)
}

// NoteRequest says who asks, and which certificates it gets.
func NoteRequest(cmd *cobra.Command, r *joining.Request, grants []joining.Grant) {
	if r.Kind == joining.NewInstitution {
		cli.Note(cmd, "a new institution that identifies itself as %s will receive:", r.Institution)
	} else {
		cli.Note(cmd, "%s signed the request with the certificate %q, and will receive:", r.Signer().Institution, r.Signer().Name)
	}
	if r.Kind == joining.Renewal {
		cli.Note(cmd, "  a one-year renewal of")
	}
	for _, grant := range grants {
		cli.Note(cmd, "  the certificate %s", strings.Join(append([]string{grant.String()}, grant.Hosts...), " "))
	}
}

// VerifyReplaceable lets a repeated command replace its own output, and no other file.
func VerifyReplaceable[T any](path string, read func(string) (T, error)) error {
	if _, err := os.Stat(filepath.Dir(path)); err != nil {
		return fmt.Errorf("out: %w", err)
	}
	if _, err := os.Lstat(path); err != nil {
		return nil
	}
	if _, err := read(path); err != nil {
		return problem.Errorf("out: %s already exists and is a different type of file; choose another name", path)
	}
	return nil
}

// NextStage returns the command that moves an institution on, and what it needs. Both are empty once it is live.
func NextStage(name, stage string) (command string, missing i18n.Text) {
	command = "risknet institution advance --reporter " + problem.ShellQuote(name) + " --to "
	switch stage {
	case risk.StageApplied.String():
		return command + "vetted", i18n.Textf("the hub to vet it")
	case risk.StageVetted.String():
		return command + "sandbox", i18n.Textf("the hub to start the integration test")
	case risk.StageSandbox.String():
		return command + "shadow", i18n.Textf("the hub to test its running node")
	case risk.StageShadow.String():
		return command + "signed --purposes transaction_screening", i18n.Textf("its trial in shadow mode, and then the contract")
	case risk.StageSigned.String():
		return command + "live", i18n.Textf("the hub to approve go-live")
	}
	return "", missing
}
