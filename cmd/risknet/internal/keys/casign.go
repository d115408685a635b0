package keys

import (
	"cmp"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/jobs/joining"
)

type caSignOptions struct {
	ca, caKey, out string
	terms          joining.Terms
	yes            bool
}

func newCASignCommand() *cobra.Command {
	var o caSignOptions
	cmd := &cobra.Command{
		Use:   "sign REQUEST --institution NAME --out FILE",
		Short: "Sign the certificates in an institution's request, offline",
		Long: `Adds the certificates to a request file from "risknet institution request". It needs no network and
no profile. Give the new file only to a holder of a hub key, for "risknet institution approve",
because its certificates already work.`,
		Example: "  risknet ca sign request.txt --institution acme --node acme-1 --out signed.txt",
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return o.run(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.StringVar(&o.terms.Institution, "institution", "", "the institution's `name` in the network (required)")
	flags.StringVar(&o.terms.Node, "node", "", "the `name` of a new node")
	flags.StringVar(&o.terms.Role, "role", identity.RoleMember, "member or auditor; for a program, also operator or hub")
	flags.StringVar(&o.out, "out", "", "write this `file` (required)")
	flags.StringVar(&o.ca, "ca", "ca.pem", "the CA's certificate `file`")
	flags.StringVar(&o.caKey, "ca-key", "ca.key", "the CA's private key `file`")
	flags.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cli.AddFingerprintFlag(cmd)
	cli.RequireFlags(cmd, "institution", "out")
	return cmd
}

func (o *caSignOptions) run(cmd *cobra.Command, path string) error {
	if err := shared.VerifyReplaceable(o.out, joining.ReadRequest); err != nil {
		return err
	}
	authority, err := shared.ReadAuthority(o.ca, o.caKey)
	if err != nil {
		return err
	}
	cas, err := os.ReadFile(o.ca) // two while the CA is renewed
	if err != nil {
		return err
	}
	r, err := shared.ReadRequest(cmd, path)
	if err != nil {
		return err
	}
	grants, err := r.Grants(authority.Network(), o.terms)
	if err := cmp.Or(r.VerifySigner(cas), err); err != nil {
		return err
	}
	shared.NoteRequest(cmd, r, grants)
	shared.WarnOfSharedNames(cmd, o.ca, grants[0]) // only the first has hosts
	if err := cli.Confirm(cmd, o.yes, "Sign it?"); err != nil {
		return err
	}
	if err := r.Certify(authority, grants); err != nil {
		return err
	}
	for _, certificate := range r.Certificates {
		shared.SaveCertificateCopy(cmd, o.ca, joining.PEM(certificate))
	}
	if err := durable.ReplaceFile(o.out, r.Text()); err != nil {
		return err
	}
	return cli.Emit(cmd, map[string]any{"file": o.out, "fingerprint": r.Fingerprint()}, func(w io.Writer) {
		cli.Printf(w, "wrote %s; give it only to a holder of a hub key, who runs risknet institution approve\n", o.out)
		cli.Printf(w, "fingerprint (confirm it by phone): %s\n", r.Fingerprint())
	})
}
