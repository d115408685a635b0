package node

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/risk"
)

type movedNodeJSON struct {
	Name string `json:"name"`
	Raft string `json:"raft"`
	API  string `json:"api"`
	HTTP string `json:"http"`
	Size uint64 `json:"size"` // ledger size after the change
}

func newNodeMoveCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "move --node NAME",
		Short: "Change the addresses at which the other nodes find a node",
		Long: `Tell the network that a node has new addresses. The node keeps its id, its keys and its data.
Addresses that you leave out do not change. The hub runs this command, and needs only one of its
signing keys.

The new addresses must lead to those under "listen" in the node's configuration file, directly or
through NAT. The node's certificate must be valid for the new host name or IP address.

If the node is the only voter, run this command while the node still runs at its old addresses.
Then stop the node, change its configuration and certificate, and start it again.

The JSON output has the fields "name", "raft", "api", "http" and "size" (number of ledger entries).`,
		Example: "  risknet --profile hub.yaml node move --node n1 --raft 192.0.2.7:7001 --api 192.0.2.7:7002 --http 192.0.2.7:7003",
		Args:    cobra.NoArgs,
	}
	name := cmd.Flags().String("node", "", "the node's `name` (required)")
	raft := cmd.Flags().String("raft", "", "new `host:port` for replication between nodes")
	api := cmd.Flags().String("api", "", "new `host:port` for the gRPC API")
	http := cmd.Flags().String("http", "", "new `host:port` for health checks, metrics and ledger downloads")
	_ = cmd.MarkFlagRequired("node")
	cmd.MarkFlagsOneRequired("raft", "api", "http")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			network, err := c.Network(cmd.Context())
			if err != nil {
				return err
			}
			index := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Name == *name })
			if index < 0 {
				return problem.Errorf("node: the network has no node %q; see risknet cluster status", *name)
			}
			record, err := newNodeRecord(network.Nodes[index])
			if err != nil {
				return err
			}
			record.Raft = cmp.Or(*raft, record.Raft)
			record.API = cmp.Or(*api, record.API)
			record.HTTP = cmp.Or(*http, record.HTTP)
			if err := enrol.CheckMove(network, record); err != nil {
				return err
			}
			receipt, err := signer.Do(cmd.Context(), record, nil, nil)
			if err != nil {
				return err
			}
			out := movedNodeJSON{
				Name: record.Name,
				Raft: record.Raft,
				API:  record.API,
				HTTP: record.HTTP,
				Size: receipt.Leaf + 1,
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "the other nodes now connect to %s at %s (raft), %s (api) and %s (http)\n",
					out.Name, out.Raft, out.API, out.HTTP)
			})
		})
	}
	return cmd
}

// newNodeRecord returns a NodeRecord command filled with the node's current values.
func newNodeRecord(n *apiv1.Node) (*risk.NodeRecord, error) {
	id, err := risk.ParseID(n.Id)
	if err != nil {
		return nil, err
	}
	if len(n.LogKey) != ed25519.PublicKeySize {
		return nil, fmt.Errorf("node: the record of %s has no log key", n.Name)
	}
	suffrage, err := risk.ParseSuffrage(n.Suffrage)
	if err != nil {
		return nil, err
	}
	return &risk.NodeRecord{Node: id, Name: n.Name, Institution: n.Institution, Raft: n.Raft, API: n.Api, HTTP: n.Http,
		Suffrage: suffrage, LogKey: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(n.LogKey)}}, nil
}
