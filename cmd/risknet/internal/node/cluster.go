package node

import (
	"crypto/ed25519"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/store/ledger"
)

func NewClusterCommand() *cobra.Command {
	return cli.NewCommandGroup("cluster", "See the state of the network's nodes, and remove or recover nodes",
		newClusterStatusCommand(),
		newClusterWaitCommand(),
		newClusterRemoveCommand(),
		newClusterRecoverCommand(),
		cli.WithDraftFlag(newClusterProtocolCommand()),
	)
}

// statusJSON is one node in the output of "cluster status". The help text of that command explains
// the main fields.
type statusJSON struct {
	Name  string `json:"name"`
	Role  string `json:"role"`
	Size  uint64 `json:"size"`
	Root  string `json:"root"`
	Lag   uint64 `json:"lag"`
	AgeMS int64  `json:"age_ms"`
	// Listings is the number of listings on the node, including ended ones.
	Listings uint64 `json:"listings"`
	// InForce is the number of listings that affect payment checks now. It is null while the node
	// is still counting them.
	InForce      *uint64 `json:"in_force"`
	RulesVersion uint32  `json:"rules_version"`
	Institution  string  `json:"institution"`
	Digest       string  `json:"digest"`
	LedgerFrom   uint64  `json:"ledger_from"`
	// CertificateExpiresAt is empty for a node that is down.
	CertificateExpiresAt string `json:"certificate_expires_at"`
	// Alarms describes the node's problems that need an operator's attention.
	Alarms []string `json:"alarms"`
	// API, HTTP and LogKey are the values that a client needs to connect to this node. In the
	// client's profile, they are the settings endpoint, http and log_key.
	API    string `json:"api"`
	HTTP   string `json:"http"`
	LogKey string `json:"log_key"`
}

func newClusterStatusCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the state of every node, including nodes that are down",
		Long: `Shows one row for each node of the network, including nodes that are down. It also prints warnings
about problems that need an operator's attention. The main columns are:

  size         the number of entries in the node's ledger
  root         the hash of the ledger; nodes with the same size and root have the same data
  lag          how many entries the node is behind the longest ledger
  age          the time since the node last confirmed that it was up to date
  in force     the number of listings that are not lifted, suspended or expired
  rules        the version of the active rule set
  ledger from  the first ledger entry on the node's disk; 0 means that it has the whole ledger

A node starts counting the listings in force when it is first asked, and needs about a second per
million listings. Until it has finished, the column shows an upper limit, marked with "≤".

In the JSON output, "listings" counts all listings on the node, including those that have ended. To
write a profile for a node, copy "api" to the profile's setting endpoint, and copy "http" and
"log_key" to the settings of the same names.`,
		Example: "  risknet cluster status -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				status, err := c.NetworkStatus(cmd.Context())
				if err != nil {
					return err
				}
				shared.NoteWarningsAndCleanup(cmd, c, status.Warnings)
				return emitStatus(cmd, c, status.Rows)
			})
		},
	}
}

// newNodeListCommand returns "cluster status" under the name that people look for.
func newNodeListCommand() *cobra.Command {
	cmd := newClusterStatusCommand()
	cmd.Use = "list"
	cmd.Example = "  risknet node list -o json"
	return cmd
}

func emitStatus(cmd *cobra.Command, c *client.Client, rows []*apiv1.StatusRow) error {
	network, err := c.Network(cmd.Context())
	if err != nil {
		network = &apiv1.NetworkResponse{} // print the status even without the addresses
	}
	out, lines := []statusJSON{}, []table.Row{}
	for _, r := range rows {
		s := statusJSON{
			r.Name, r.Role, r.Size, fmt.Sprintf("%x", r.Root), r.Lag, r.AgeMs, r.Listings, r.InForce,
			r.RulesVersion,
			r.Institution, fmt.Sprintf("%x", r.Digest), r.LedgerFrom, cli.TimeText(r.CertificateExpiresAtMs),
			append([]string{}, r.Alarms...), "", "", "",
		}
		if i := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Name == r.Name }); i >= 0 {
			n := network.Nodes[i]
			s.API = n.Api
			s.HTTP = n.Http
			s.LogKey = formatLogKey(network.Origin, n.LogKey)
		}
		out = append(out, s)
		if s.Role == "down" {
			lines = append(lines, table.Row{s.Name, shared.NodeRoleInStatus(s.Role), s.Institution, "–", "–", "–", "–", "–", "–", "–"})
			continue
		}
		lines = append(lines, table.Row{s.Name, shared.NodeRoleInStatus(s.Role), s.Institution, s.Size, s.Root[:min(16, len(s.Root))], s.Lag,
			cli.AgeText(s.AgeMS), inForceText(&s), s.RulesVersion, s.LedgerFrom})
	}
	for _, warning := range append(shared.CertificateWarnings(rows, time.Now()), shared.MissingReporterWarnings(rows)...) {
		cli.Note(cmd, "%s", warning)
	}
	shared.PrintAlarms(cmd, rows)
	for _, r := range rows {
		if r.ExceptionsAlone {
			cli.Note(cmd, "warning: %s has not synced recently with another node of %s, so its own data may be out of date; start that node, or check the connection to it",
				r.Name, r.Institution)
		}
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.PrintTable(w, cli.Columns("node", "role", "institution",
			"size", "root", "lag", "age", "in force", "rules", "ledger from"), lines)
	})
}

// inForceText returns the number of listings in force, or an upper bound while they are being counted.
func inForceText(s *statusJSON) string {
	if s.InForce == nil {
		return "≤ " + cli.FormatCount(s.Listings)
	}
	return cli.FormatCount(*s.InForce)
}

// formatLogKey formats the public key that verifies a node's signatures on the ledger, for the
// setting log_key of a profile. origin is the ledger's name. The result is empty if the key is
// invalid.
func formatLogKey(origin string, key []byte) string {
	if len(key) != ed25519.PublicKeySize {
		return ""
	}
	text, _ := ledger.VerifierKey(origin, key)
	return text
}
