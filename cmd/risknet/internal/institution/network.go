package institution

import (
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/rules/industry"
)

func NewNetworkCommand() *cobra.Command {
	return cli.NewCommandGroup("network", "Create a network", newNetworkNewCommand())
}

type createdNetworkJSON struct {
	Network  string `json:"network"`
	Config   string `json:"config"`
	Profile  string `json:"profile"`
	Payments string `json:"payments"`
}

func newNetworkNewCommand() *cobra.Command {
	o := enrol.CreateNetworkOptions{}
	noRules := false
	cmd := &cobra.Command{
		Use:   "new --name NAME --dir DIR",
		Short: "Create the files of a new network: its CA, the hub's keys and the first node's directory",
		Long: `Creates the files of a new network in DIR: its certificate authority (CA), the profile and signing
keys of the hub (the institution that runs the network), a subdirectory for the hub's first node,
and the subdirectory "payments" with a certificate for your payment system. One company with one
node is a complete network.

By default the node listens on 127.0.0.1, so only this machine can reach it. You can move it later
with "risknet node move". To start on a server instead, set --raft, --api and --http, and copy only
the node's subdirectory to that server.

A partner joins by running "risknet institution request". Add the hub's own voters with "risknet
node invite".

By default the hub gets three signing keys, and two of them must sign important commands. The third
key is a spare, so that the hub can still sign if one key is lost. Keep the CA's key and the spare
keys offline.`,
		Example: "  risknet network new --name risk.example --dir founding\n" +
			"  risknet network new --name risk.example --dir founding --raft 10.0.0.1:7001 --api 10.0.0.1:7002 --http 10.0.0.1:7003",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := validateDefaultAddresses(cmd); err != nil {
				return err
			}
			o.Now = time.Now()
			if !noRules {
				o.Rules = industry.Complete
			}
			created, err := enrol.CreateNetwork(o)
			if err != nil {
				return problem.Usage.Wrap(err)
			}
			shared.NoteListenAddresses(cmd, created.Config)
			return cli.Emit(cmd, createdNetworkJSON{created.Network, created.Config, created.Profile, created.Payments}, func(w io.Writer) {
				cli.Printf(w, "created network %s; start its first node with: risknet node run --config %s\nto run commands as the hub, use: --profile %s\n",
					o.Name, created.Config, created.Profile)
				cli.Printf(w, "%s is for your payment system, which sends checks to %s\n", created.Payments, o.HTTP)
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.Name, "name", "", "`name` of the network, such as risk.example (required)")
	flags.StringVar(&o.Dir, "dir", "", "directory to create (required)")
	flags.StringVar(&o.Institution, "institution", "hub", "`name` of the institution that acts as the hub")
	flags.StringVar(&o.Node, "node", "n1", "`name` of the first node")
	flags.StringVar(&o.Raft, "raft", "127.0.0.1:7001", "the first node's `host:port` for replication")
	flags.StringVar(&o.API, "api", "127.0.0.1:7002", "the first node's `host:port` for gRPC, which commands and other nodes use")
	flags.StringVar(&o.HTTP, "http", "127.0.0.1:7003", "the first node's `host:port` for payment checks in JSON, health checks and metrics")
	flags.IntVar(&o.Threshold, "threshold", 2,
		"how many of the hub's keys must sign important commands, such as admitting an institution")
	flags.IntVar(&o.Keys, "keys", 3, "number of signing keys to generate for the hub")
	flags.BoolVar(&noRules, "no-rules", false, "create the network without the built-in set of risk rules")
	for _, name := range []string{"name", "dir"} {
		_ = cmd.MarkFlagRequired(name)
	}
	return cmd
}

// validateDefaultAddresses rejects a forgotten address of a node on a server, which would be only partly reachable.
func validateDefaultAddresses(cmd *cobra.Command) error {
	var missing []string
	isLocal := true
	for _, name := range []string{"raft", "api", "http"} {
		flag := cmd.Flag(name)
		if !flag.Changed {
			missing = append(missing, name)
		}
		isLocal = isLocal && identity.IsLoopbackAddress(flag.Value.String())
	}
	if isLocal || len(missing) == 0 {
		return nil
	}
	return cli.Usagef("%s: required if another address is not on 127.0.0.1; set all of --raft, --api and --http", strings.Join(missing, ", "))
}
