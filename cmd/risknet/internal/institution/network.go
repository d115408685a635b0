package institution

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/enrol"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/rules/industry"
)

func NewNetworkCommand() *cobra.Command {
	return cli.NewCommandGroup("network", "Create a network", newNetworkNewCommand())
}

type createdNetworkJSON struct {
	Network string `json:"network"`
	Config  string `json:"config"`
	Profile string `json:"profile"`
}

func newNetworkNewCommand() *cobra.Command {
	o := enrol.CreateNetworkOptions{}
	noRules := false
	cmd := &cobra.Command{
		Use:   "new --name NAME --dir DIR --raft HOST:PORT --api HOST:PORT --http HOST:PORT",
		Short: "Create the files of a new network: its CA, the hub's keys and the first node's directory",
		Long: `Creates the files of a new network in DIR: its certificate authority (CA), the profile and signing
keys of the hub (the institution that runs the network), and a subdirectory for the hub's first
node. Copy only that subdirectory to the node's machine.

Add all other nodes later with "risknet node invite" and "risknet node join". Those nodes generate
their own private keys.

By default the hub gets three signing keys, and two of them must sign important commands. The third
key is a spare, so that the hub can still sign if one key is lost. Keep the CA's key and the spare
keys offline.`,
		Example: "  risknet network new --name risk.example --dir founding --raft 10.0.0.1:7001 --api 10.0.0.1:7002 --http 10.0.0.1:7003",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Now = time.Now()
			if !noRules {
				o.Rules = industry.Complete
			}
			created, err := enrol.CreateNetwork(o)
			if err != nil {
				return problem.Usage.Wrap(err)
			}
			return cli.Emit(cmd, createdNetworkJSON{created.Network, created.Config, created.Profile}, func(w io.Writer) {
				cli.Printf(w, "created network %s; start its first node with: risknet node run --config %s\nto run commands as the hub, use: --profile %s\n",
					o.Name, created.Config, created.Profile)
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.Name, "name", "", "`name` of the network, such as risk.example (required)")
	flags.StringVar(&o.Dir, "dir", "", "directory to create (required)")
	flags.StringVar(&o.Institution, "institution", "hub", "`name` of the institution that acts as the hub")
	flags.StringVar(&o.Node, "node", "n1", "`name` of the first node")
	flags.StringVar(&o.Raft, "raft", "", "`host:port` that the first node uses for replication (required)")
	flags.StringVar(&o.API, "api", "", "`host:port` of the first node's API, which clients and other nodes call (required)")
	flags.StringVar(&o.HTTP, "http", "", "`host:port` that the first node uses for health checks and metrics (required)")
	flags.IntVar(&o.Threshold, "threshold", 2,
		"how many of the hub's keys must sign important commands, such as admitting an institution")
	flags.IntVar(&o.Keys, "keys", 3, "number of signing keys to generate for the hub")
	flags.BoolVar(&noRules, "no-rules", false, "create the network without the built-in set of risk rules")
	for _, name := range []string{"name", "dir", "raft", "api", "http"} {
		_ = cmd.MarkFlagRequired(name)
	}
	return cmd
}
