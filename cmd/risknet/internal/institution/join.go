package institution

import (
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/joining"
	"github.com/risknet/risknet/jobs/usecase"
)

type joinedJSON struct {
	Institution string `json:"institution"`
	Network     string `json:"network"`
	Config      string `json:"config,omitempty"`
	Profile     string `json:"profile,omitempty"`
}

func newInstitutionJoinCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "join ANSWER --dir DIR",
		Short: "Unpack the hub's response to your request",
		Long: `Verifies the response, and completes the directory created by "risknet institution request". A new
institution also signs its application and sends it, so this machine must be able to reach one of
the hub's nodes. If the command is interrupted, run it again.`,
		Example: "  risknet institution join answer.txt --dir acme",
		Args:    cobra.ExactArgs(1),
	}
	dir := cmd.Flags().String("dir", "", "the request's `directory` (required)")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cli.AddFingerprintFlag(cmd)
	cli.RequireFlags(cmd, "dir")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return join(cmd, joining.Applicant(*dir), args[0], *yes)
	}
	return cmd
}

func join(cmd *cobra.Command, applicant joining.Applicant, path string, yes bool) error {
	answer, err := joining.ReadAnswer(path)
	if err != nil {
		return err
	}
	if err := cli.VerifyFingerprint(cmd, answer.Fingerprint().Verify); err != nil {
		return err
	}
	welcome, err := applicant.Open(answer)
	if err != nil {
		return err
	}
	terms := welcome.Terms()
	if welcome.Kind == joining.NewInstitution && (terms.Institution != welcome.Institution || terms.Role != identity.RoleMember) {
		err := cli.Confirm(cmd, yes, "You applied as %s. The hub assigned you the name %s and the role %s. Join?", welcome.Institution, terms.Institution, terms.Role)
		if err != nil {
			return err
		}
	}
	if err := welcome.Join(cmd.Context()); err != nil {
		return err
	}
	out := joinedJSON{Institution: terms.Institution, Network: joining.HolderOf(welcome.Certificates[0]).Network}
	if welcome.Kind.HasNode() {
		out.Config = welcome.ConfigPath()
		shared.NoteListenAddresses(cmd, out.Config)
	}
	if welcome.Kind == joining.NewInstitution {
		out.Profile = welcome.ProfilePath()
		shared.NoteWarnings(cmd, usecase.NewNodeWarnings(welcome.NetworkNodes, welcome.OwnNode))
		noteSealingStep(cmd, welcome)
	}
	return cli.Emit(cmd, out, func(w io.Writer) { out.print(w, applicant, welcome) })
}

func noteSealingStep(cmd *cobra.Command, welcome *joining.Welcome) {
	switch welcome.SealingStep {
	case joining.CreateSealingKey:
		cli.Note(cmd, "next: to read complaints and monthly figures, create a sealing key once you are live: risknet --profile %s key seal --out %s",
			problem.ShellQuote(welcome.ProfilePath()), problem.ShellQuote(welcome.SealingKeyPath()))
	case joining.CopySealingKey:
		cli.Note(cmd, "warning: your institution has a sealing key that this profile lacks; get its file from a colleague, and add it to sealing_keys in %s", welcome.ProfilePath())
	case joining.NoSealingStep:
	}
}

func (j joinedJSON) print(w io.Writer, applicant joining.Applicant, welcome *joining.Welcome) {
	if j.Config == "" {
		certificate := welcome.Certificates[0]
		cli.Printf(w, "issued %s to %s, valid until %s\n", applicant.Path("tls.pem"), joining.HolderOf(certificate), certificate.NotAfter.Format(time.DateOnly))
		return
	}
	cli.Printf(w, "%s has joined %s with node %s\n", j.Institution, j.Network, welcome.Terms().Node)
	cli.Printf(w, "%s belongs on the node's machine; start the node there: risknet node run --config %s\n", filepath.Dir(j.Config), j.Config)
	if j.Profile != "" {
		cli.Printf(w, "%s is for your own use; to see the remaining steps, run: risknet --profile %s status\n", filepath.Dir(j.Profile), j.Profile)
		cli.Printf(w, "%s is for your payment system, which sends checks to %s\n", applicant.Path(joining.PaymentsFolder), welcome.HTTP)
	}
}
