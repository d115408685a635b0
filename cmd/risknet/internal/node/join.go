package node

import (
	"bufio"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

type joinResultJSON struct {
	Name        string `json:"name"`
	Institution string `json:"institution"`
	Suffrage    string `json:"suffrage"`
	Network     string `json:"network"`
	Node        string `json:"node"`
	Config      string `json:"config"`
	LogKey      string `json:"log_key"`
}

func newNodeJoinCommand() *cobra.Command {
	var o enrol.JoinOptions
	var token, reporter string
	cmd := &cobra.Command{
		Use:   "join --token TOKEN --dir DIR --raft HOST:PORT --api HOST:PORT --http HOST:PORT",
		Short: "Join a network with a token from the hub's operator",
		Long: `Set up a new node, with a token from the hub's operator. The command creates the node's private
keys, which never leave this machine, and gets certificates for them. It writes the keys, the
certificates and a configuration file to DIR. Afterward, start the node with "risknet node run".

The other nodes must be able to reach the addresses that you pass to --raft, --api and --http. The
node listens on them, or on all interfaces if their host is not on this machine, as behind NAT.`,
		Example: "  risknet node join --token risknet-join-1.AbC… --dir n6 --raft n6.example:7001 --api n6.example:7002 --http n6.example:7003",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if _, err := risk.ParseID(reporter); reporter != "" && err != nil {
				return cli.Usagef("reporter: %v; use your institution's reporter id from \"risknet institution list\"", err)
			}
			if token == "-" { // unlike arguments, stdin is hidden from other local users
				token, _ = bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
			}
			if o.Token, err = enrol.ParseToken(token); err != nil {
				return problem.Usage.Wrap(err)
			}
			o.Tune = func(cfg *config.Config) { cfg.Reporter = reporter }
			o.Waiting = func(t enrol.Terms, key risk.PublicKey) {
				cli.Note(cmd, "asking to join as %s of %s; the hub's operator should see the same log key:\n  %x",
					t.Name, t.Institution, key.Bytes)
			}
			e, err := enrol.Join(cmd.Context(), o)
			if err != nil {
				return err
			}
			shared.NoteListenAddresses(cmd, e.Config)
			if e.Reporter.IsZero() {
				cli.Note(cmd, "the reporter id of %s is not known: add `reporter: ID` to %s as soon as the hub has admitted your institution; without this setting, the node responds to checks as if your institution were already live",
					e.Institution, e.Config)
			}
			out := joinResultJSON{e.Name, e.Institution, e.Suffrage.String(), e.Network, e.Node.String(), e.Config, e.LogKey}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "%s has joined %s; start it with: risknet node run --config %s\nlog key for profiles: %s\n",
					out.Name, out.Network, out.Config, out.LogKey)
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&token, "token", "",
		"the `token` that \"risknet node invite\" printed, or - to read it from standard input (required)")
	flags.StringVar(&o.Dir, "dir", "", "directory to create for the node's files (required)")
	flags.StringVar(&o.Raft, "raft", "", "`host:port` for replication between nodes (required)")
	flags.StringVar(&o.API, "api", "", "`host:port` for the gRPC API, which your programs and other nodes call (required)")
	flags.StringVar(&o.HTTP, "http", "", "`host:port` for health checks, metrics and ledger downloads (required)")
	flags.StringVar(&reporter, "reporter", "", "your institution's reporter `id`, to write to the node's configuration (default: the id that the hub has on record)")
	for _, name := range []string{"token", "dir", "raft", "api", "http"} {
		_ = cmd.MarkFlagRequired(name)
	}
	return cmd
}
