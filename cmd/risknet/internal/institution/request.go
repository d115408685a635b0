package institution

import (
	"crypto/tls"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/joining"
)

type requestOptions struct {
	wish            joining.Wish
	dir, signingKey string
	renews          bool
}

type sentFileJSON struct {
	File        string              `json:"file"`
	Fingerprint joining.Fingerprint `json:"fingerprint"`
}

func newInstitutionRequestCommand() *cobra.Command {
	var o requestOptions
	cmd := &cobra.Command{
		Use:   "request --dir DIR",
		Short: "Request to join the network, or request a node or a certificate from the hub",
		Long: `Generates keys in DIR, and writes a request file for the hub. Unpack the hub's response with
"risknet institution join". Running the same command again shows the same fingerprint.

The applicant runs this command. The hub answers with "risknet ca sign" and "risknet institution
approve".

With --name, a new institution requests to join. Other requests are signed with your profile's
certificate. A renewal needs no profile until the old certificate has expired.`,
		Example: "  risknet institution request --dir acme --name acme --raft n4.example:7001 --api n4.example:7002 --http n4.example:7003\n" +
			"  risknet institution request --dir acme-2 --raft n5.example:7001 --api n5.example:7002 --http n5.example:7003\n" +
			"  risknet institution request --dir cases --program cases\n" +
			"  risknet institution request --dir cases --renew",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	flags := cmd.Flags()
	flags.StringVar(&o.dir, "dir", "", "the request's `directory` (required)")
	flags.StringVar(&o.wish.Institution, "name", "", "the `name` of your institution, if it is new")
	flags.StringVar(&o.signingKey, "signing-key", "", "with --name: copy this `file` as the key for reports, such as the public half of a key in an ssh-agent (default: a new key)")
	flags.StringVar(&o.wish.Raft, "raft", "", "a new node's `host:port` for replication")
	flags.StringVar(&o.wish.API, "api", "", "a new node's `host:port` for gRPC")
	flags.StringVar(&o.wish.HTTP, "http", "", "a new node's `host:port` for JSON and metrics")
	flags.StringVar(&o.wish.Program, "program", "", "ask for a certificate with this `name`, for a program, desk or person")
	flags.StringArrayVar(&o.wish.Hosts, "host", nil, "another `host` for the certificate, such as a node's inner address, or the host of a program that is a server; may be repeated")
	flags.BoolVar(&o.renews, "renew", false, "ask to renew tls.pem in the directory, with the same key")
	cli.RequireFlags(cmd, "dir")
	return cmd
}

func (o *requestOptions) run(cmd *cobra.Command) (err error) {
	if err := o.chooseKind(cmd); err != nil {
		return err
	}
	applicant, with := joining.Applicant(o.dir), joining.Credentials{SigningKey: o.signingKey}
	if o.wish.Kind != joining.NewInstitution {
		if with.Signer, err = o.findSigner(cmd, applicant); err != nil {
			return err
		}
		if o.wish.Institution = joining.HolderOf(with.Signer.Leaf).Institution; o.wish.Institution == "" {
			return problem.Errorf("certificate: no risknet:// URI was found; request a certificate from the network's CA")
		}
	}
	r, err := applicant.Request(o.wish, with)
	if err != nil {
		return err
	}
	out := sentFileJSON{applicant.RequestPath(), r.Fingerprint()}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.Printf(w, "send %s to the hub; the other files in %s are secret keys\n", out.File, o.dir)
		if r.Kind == joining.NewInstitution {
			cli.Printf(w, "only the hub may see the request, because it ties your name to your future reports\n")
		}
		cli.Printf(w, "fingerprint (confirm it by phone): %s\n", out.Fingerprint)
		cli.Printf(w, "when you receive the hub's response, run: risknet institution join answer.txt --dir %s\n", o.dir)
	})
}

func (o *requestOptions) chooseKind(cmd *cobra.Command) error {
	addresses := []string{"raft", "api", "http"}
	allowed := slices.Concat(addresses, []string{"host"})
	switch {
	case o.renews:
		o.wish.Kind, allowed = joining.Renewal, []string{"renew"}
	case o.wish.Program != "":
		o.wish.Kind, allowed = joining.NewProgram, []string{"program", "host"}
	case o.wish.Institution != "":
		o.wish.Kind, allowed = joining.NewInstitution, append([]string{"name", "signing-key"}, allowed...)
	default:
		o.wish.Kind = joining.NewNode
	}
	for _, name := range append([]string{"name", "signing-key", "program", "host"}, addresses...) {
		if cmd.Flags().Changed(name) && !slices.Contains(allowed, name) {
			return cli.Usagef("%s: cannot be used in a request with --%s; see the examples in --help", name, allowed[0])
		}
	}
	if o.wish.Kind.HasNode() {
		cli.RequireFlags(cmd, addresses...)
	}
	return cli.MissingFlagsError(cmd)
}

func (o *requestOptions) findSigner(cmd *cobra.Command, applicant joining.Applicant) (*tls.Certificate, error) {
	if o.renews {
		old, err := tls.LoadX509KeyPair(applicant.Path("tls.pem"), applicant.Path("tls.key"))
		if err != nil {
			return nil, problem.Errorf("dir: %w; specify the directory that contains tls.pem and tls.key", err)
		}
		o.wish.Renews = old.Leaf.Raw
		if time.Now().Before(old.Leaf.NotAfter) {
			return &old, nil
		}
	}
	if path, _ := cmd.Flags().GetString("profile"); path == "" {
		return nil, cli.Usagef("profile: a current certificate must sign this request; use --profile, or --name if your institution is new")
	}
	profile, err := cli.LoadProfile(cmd)
	if err != nil {
		return nil, err
	}
	config, err := profile.TLS()
	if err != nil {
		return nil, err
	}
	return &config.Certificates[0], nil
}
