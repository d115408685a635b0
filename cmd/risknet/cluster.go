package main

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
	"github.com/risknet/risknet/ledger"
)

func newClusterCommand() *cobra.Command {
	return newNoun("cluster", "See the state of the network's nodes, and remove or recover nodes", newClusterStatusCommand(), newClusterWaitCommand(), newClusterRemoveCommand(), newClusterRecoverCommand(), withDraft(newClusterProtocolCommand()))
}

type statusJSON struct {
	Name  string `json:"name"`
	Role  string `json:"role"`
	Size  uint64 `json:"size"`
	Root  string `json:"root"`
	Lag   uint64 `json:"lag"`
	AgeMS int64  `json:"age_ms"`
	// Listings in the state, ended ones too.
	Listings uint64 `json:"listings"`
	// InForce is null while they are being counted.
	InForce      *uint64 `json:"in_force"`
	RulesVersion uint32  `json:"rules_version"`
	Institution  string  `json:"institution"`
	Digest       string  `json:"digest"`
	LedgerFrom   uint64  `json:"ledger_from"`
	// CertificateExpiresAt is empty for a node that is down.
	CertificateExpiresAt string `json:"certificate_expires_at"`
	// Alarms are the problems of the node that a person has to solve.
	Alarms []string `json:"alarms"`
	// API, HTTP and LogKey are the values of endpoint, http and log_key in a profile of this node.
	API    string `json:"api"`
	HTTP   string `json:"http"`
	LogKey string `json:"log_key"`
}

func newClusterStatusCommand() *cobra.Command {
	return &cobra.Command{Use: "status", Short: "Show the state of every node, including nodes that are down",
		Long: `Shows one row for each node of the network, including nodes that are down. It also prints warnings
about problems that need an operator's attention. The main columns are:

  size         the number of entries in the node's ledger
  root         the hash of the ledger; nodes with the same size and root have the same data
  lag          how many entries the node is behind the longest ledger
  age          how long ago the node last knew that it was up to date
  in force     the number of listings that are not lifted, suspended or expired
  rules        the version of the active rule set
  ledger from  the first ledger entry on the node's disk; 0 means that it has the whole ledger

A node starts to count the listings in force when it is first asked, and needs about a second per
million listings. Until it has finished, the column shows an upper limit, marked with "≤".

In the JSON output, "listings" counts all listings on the node, including those that have ended. To
write a profile for a node, copy "api" to the profile's setting endpoint, and copy "http" and
"log_key" to the settings of the same names.`,
		Example: "  risknet cluster status -o json", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withNode(cmd, func(c *client.Client) error {
				status, err := c.NetworkStatus(cmd.Context())
				if err != nil {
					return err
				}
				noteWarningsAndCleanup(cmd, c, status.Warnings)
				return emitStatus(cmd, c, status.Rows)
			})
		}}
}

func emitStatus(cmd *cobra.Command, c *client.Client, list []*apiv1.StatusRow) error {
	network, err := c.Network(cmd.Context())
	if err != nil {
		network = &apiv1.NetworkResponse{} // an error would hide the rows
	}
	out, lines := []statusJSON{}, []table.Row{}
	for _, r := range list {
		s := statusJSON{r.Name, r.Role, r.Size, fmt.Sprintf("%x", r.Root), r.Lag, r.AgeMs, r.Listings, r.InForce, r.RulesVersion,
			r.Institution, fmt.Sprintf("%x", r.Digest), r.LedgerFrom, timeText(r.CertificateExpiresAtMs), append([]string{}, r.Alarms...), "", "", ""}
		if at := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Name == r.Name }); at >= 0 {
			n := network.Nodes[at]
			s.API, s.HTTP, s.LogKey = n.Api, n.Http, logVerifier(network.Origin, n.LogKey)
		}
		out = append(out, s)
		if s.Role == "down" {
			lines = append(lines, table.Row{s.Name, paint(s.Role), s.Institution, "–", "–", "–", "–", "–", "–", "–"})
			continue
		}
		lines = append(lines, table.Row{s.Name, paint(s.Role), s.Institution, s.Size, s.Root[:min(16, len(s.Root))], s.Lag,
			ageText(s.AgeMS), inForceText(&s), s.RulesVersion, s.LedgerFrom})
	}
	for _, warning := range append(endingCertificates(list, time.Now()), missingReporterWarnings(list)...) {
		note(cmd, "%s", warning)
	}
	printAlarms(cmd, list)
	for _, r := range list {
		if r.ExceptionsAlone {
			note(cmd, "warning: %s has reached no other node of %s since it started, so its exceptions (risknet override) may be out of date; start another node of that institution", r.Name, r.Institution)
		}
	}
	return emit(cmd, out, func(w io.Writer) {
		printTable(w, table.Row{"node", "role", "institution", "size", "root", "lag", "age", "in force", "rules", "ledger from"}, lines)
	})
}

// inForceText returns the number of listings in force, or an upper bound while they are being counted.
func inForceText(s *statusJSON) string {
	if s.InForce == nil {
		return "≤ " + formatCount(s.Listings)
	}
	return formatCount(*s.InForce)
}

// logVerifier returns a node's log key in the form that profiles use. It is empty if the key is invalid.
func logVerifier(origin string, key []byte) string {
	if len(key) != ed25519.PublicKeySize {
		return ""
	}
	text, _ := ledger.VerifierKey(origin, key)
	return text
}

// renewWithin is how long before its end a certificate should be replaced.
const renewWithin = 30 * 24 * time.Hour

// endingCertificates returns a warning for each node whose certificate ends soon or has ended.
func endingCertificates(list []*apiv1.StatusRow, now time.Time) (warnings []string) {
	for _, r := range list {
		remaining := time.UnixMilli(r.CertificateExpiresAtMs).Sub(now)
		if r.CertificateExpiresAtMs == 0 || remaining >= renewWithin {
			continue
		}
		text := fmt.Sprintf("ends at %s, in %s", timeText(r.CertificateExpiresAtMs), countText(int(remaining/(24*time.Hour)), "day"))
		if remaining <= 0 {
			text = "ended at " + timeText(r.CertificateExpiresAtMs)
		}
		warnings = append(warnings, fmt.Sprintf("warning: the certificate of %s (%s) %s; issue a new one with risknet ca issue and replace the old one; the node needs no restart", r.Name, r.Institution, text))
	}
	return warnings
}

// neverFresh is larger than any real age, in milliseconds. A node reports a larger age if its view was
// never known to be complete.
const neverFresh = 100 * 365 * 24 * 3600 * 1000

// ageText is an age for people.
func ageText(ms int64) string {
	if ms > neverFresh {
		return "unknown"
	}
	if ms >= 10_000 {
		return (time.Duration(ms) * time.Millisecond).Round(time.Second).String()
	}
	return fmt.Sprintf("%d ms", ms)
}
