package institution

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/jobs/joining"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type approveOptions struct {
	vetted, out string
	voter, yes  bool
}

func newInstitutionApproveCommand() *cobra.Command {
	var o approveOptions
	cmd := &cobra.Command{
		Use:   "approve SIGNED --out FILE",
		Short: "Approve a request that the CA has signed",
		Long: `Shows what the file from "risknet ca sign" grants, asks for confirmation, and writes a response file
that only the applicant can open. It requires one hub key. Vet a new institution first (机构准入),
because it receives the token key and every listing.

The response to a new institution is valid for 24 hours. Run the command again to create a new one.`,
		Example: "  risknet institution approve signed.txt --vetted 'licence seen, file 2026/17' --out answer.txt",
		Args:    cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&o.vetted, "vetted", "", "how a new institution was vetted; openings.txt gets the `text`, and the ledger its hash")
	flags.BoolVar(&o.voter, "voter", false, "make a new node a voter")
	flags.StringVar(&o.out, "out", "", "write this `file` (required)")
	flags.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cli.AddFingerprintFlag(cmd)
	cli.RequireFlags(cmd, "out")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := shared.VerifyReplaceable(o.out, joining.ReadAnswer); err != nil {
			return err
		}
		r, err := shared.ReadRequest(cmd, args[0])
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, author *client.Author) error { return o.approve(cmd, c, author, r) })
	}
	return cmd
}

func (o *approveOptions) approve(cmd *cobra.Command, c *client.Client, author *client.Author, r *joining.Request) error {
	request := usecase.ApproveAdmission{Request: r, NamesFile: cli.InstitutionNamesFile(cmd), Vetted: o.vetted, IsVoter: o.voter}
	plan, err := request.Plan(cmd.Context(), c)
	if err != nil {
		return err
	}
	noteApproval(cmd, plan.Approval)
	shared.NoteWarnings(cmd, plan.Warnings)
	if err := cli.Confirm(cmd, o.yes, "Grant this access?"); err != nil {
		return err
	}
	if plan, err = request.Plan(cmd.Context(), c); err != nil { // the question may have waited for long
		return err
	}
	for _, certificate := range r.Certificates {
		shared.SaveCertificateCopy(cmd, c.Profile().CA, joining.PEM(certificate))
	}
	answer, err := plan.Apply(cmd.Context(), author)
	if err != nil {
		return err
	}
	if err := durable.ReplaceFile(o.out, answer.Text()); err != nil {
		return err
	}
	return cli.Emit(cmd, sentFileJSON{o.out, answer.Fingerprint()}, func(w io.Writer) {
		cli.Printf(w, "send %s to %s; nobody else can open it\n", o.out, r.Terms().Institution)
		cli.Printf(w, "fingerprint (confirm it by phone): %s\n", answer.Fingerprint())
		if r.Kind == joining.NewInstitution {
			cli.Printf(w, "the institution must join within 24 hours; risknet status shows your next step\n")
		}
	})
}

func noteApproval(cmd *cobra.Command, a *joining.Approval) {
	var grants []joining.Grant
	for _, certificate := range a.Certificates {
		grants = append(grants, joining.GrantOf(certificate))
	}
	shared.NoteRequest(cmd, a.Request, grants)
	if a.Node == nil {
		return
	}
	cli.Note(cmd, "  the token key and every listing, on node %s (%s, %s, %s)", a.Node.Name, a.Raft, a.API, a.HTTP)
	if a.Node.Suffrage == risk.Voter {
		cli.Note(cmd, "  voting rights for that node")
	} else {
		cli.Note(cmd, "  no voting rights")
	}
	if a.WasRemoved {
		cli.Note(cmd, "warning: this node was removed from the network, and approving the request registers it again")
	}
	if a.IsRegistered {
		cli.Note(cmd, "this request was already approved, so its node will not be changed")
	}
}
