package main

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/enrol"
	"github.com/risknet/risknet/rules/industry"
)

func newNetworkCommand() *cobra.Command {
	return newNoun("network", "Create a network", newNetworkNewCommand())
}

type foundedNetworkJSON struct {
	Network string `json:"network"`
	Config  string `json:"config"`
	Profile string `json:"profile"`
}

func newNetworkNewCommand() *cobra.Command {
	o := enrol.CreateNetworkOptions{}
	noRules := false
	cmd := &cobra.Command{
		Use:   "new --name NAME --dir DIR --raft HOST:PORT --api HOST:PORT --http HOST:PORT",
		Short: "Write the files of a new network: its CA, the hub's keys, and the first node",
		Long: `Writes the first files of a new network: its CA, the hub's profile and signing keys, and
the directory of the hub's first node. Copy only that directory to the node's machine.
All other nodes join with risknet node invite and risknet node join, and make their own
keys.

The hub gets one signing key more than its threshold. Without a spare key, a lost key
would end the hub's powers for good. Keep the CA's key and the spare keys offline.`,
		Example: "  risknet network new --name risk.example --dir founding --raft 10.0.0.1:7001 --api 10.0.0.1:7002 --http 10.0.0.1:7003",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Now = time.Now(); !noRules {
				o.Rules = industry.Source
			}
			founded, err := enrol.CreateNetwork(o)
			if err != nil {
				return usageError{err}
			}
			return emit(cmd, foundedNetworkJSON{founded.Network, founded.Config, founded.Profile}, func(w io.Writer) {
				fmt.Fprintf(w, "%s is founded; start its first node with: risknet node run --config %s\nthe hub's commands need: --profile %s\n", o.Name, founded.Config, founded.Profile)
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.Name, "name", "", "`name` of the network, such as risk.example (required)")
	flags.StringVar(&o.Dir, "dir", "", "directory to create (required)")
	flags.StringVar(&o.Institution, "institution", "hub", "`name` of the hub")
	flags.StringVar(&o.Node, "node", "n1", "`name` of the first node")
	flags.StringVar(&o.Raft, "raft", "", "address for the other nodes, `host:port` (required)")
	flags.StringVar(&o.API, "api", "", "address for programs and nodes, `host:port` (required)")
	flags.StringVar(&o.HTTP, "http", "", "address for health and metrics, `host:port` (required)")
	flags.IntVar(&o.Threshold, "threshold", 2, "how many of the hub's keys must sign commands that affect the whole network")
	flags.IntVar(&o.Keys, "keys", 3, "how many keys the hub has")
	flags.BoolVar(&noRules, "no-rules", false, "begin without the starter rules")
	for _, name := range []string{"name", "dir", "raft", "api", "http"} {
		_ = cmd.MarkFlagRequired(name)
	}
	return cmd
}
