// Package status has the command "risknet status", which sums up the answers of other commands.
package status

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/textform"
)

type statusJSON struct {
	Institution string `json:"institution"`
	Role        string `json:"role"`
	Stage       string `json:"stage"` // empty if the profile has no reporter id
	Network     string `json:"network"`
	Endpoint    string `json:"endpoint"`

	Protocol     uint32 `json:"protocol"`
	NodeProtocol uint32 `json:"node_protocol"` // the newest that your nodes, or your host, support

	OwnNodes  []nodeJSON `json:"nodes"`
	NodeCount int        `json:"network_nodes"`
	NodesUp   int        `json:"network_nodes_up"`
	Leaders   []string   `json:"leaders"`

	Admissions []admissionJSON `json:"admissions,omitempty"`

	// Inbox and Drafts are null if the role has none, or if they could not be read.
	Inbox  []waitingJSON `json:"inbox"`
	Drafts *int          `json:"drafts"`

	BrakedOwnRules []string `json:"braked_own_rules,omitempty"`

	HostPayments *paymentsJSON `json:"host_payments,omitempty"` // at the node that a guest uses

	isGuest bool // the endpoint is another institution's node
}

type nodeJSON struct {
	Name          string            `json:"name"`
	Role          string            `json:"role"`
	Lag           uint64            `json:"lag"`
	AgeMillis     int64             `json:"age_ms"`
	RulesVersion  uint32            `json:"rules_version"`
	Alarms        []string          `json:"alarms"`
	Recording     *recordingJSON    `json:"recording,omitempty"`
	Counters      *countersJSON     `json:"counters,omitempty"`
	OwnControls   *ownControlsJSON  `json:"own_controls,omitempty"`
	Payments      *paymentsJSON     `json:"payments,omitempty"`
	HistoryCopies []historyCopyJSON `json:"history_copies,omitempty"`
}

// waitingJSON counts the open inbox entries of one event type.
type waitingJSON struct {
	What  string `json:"what"`
	Count int    `json:"count"`
	Due   string `json:"due,omitempty"` // the earliest deadline

	dueMillis int64 // noDeadline if there is none
}

// noDeadline sorts behind all deadlines.
const noDeadline = math.MaxInt64

// maxShownEventTypes keeps the output on one screen.
const maxShownEventTypes = 8

func NewStatusCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show your institution, the health of your nodes, and your open tasks",
		Long: `Shows your institution and its role, the state and the warnings of its nodes, and the open entries
of its inbox, with the earliest deadline first. The hub also sees the number of drafts on its nodes.
For details, run "risknet cluster status" or "risknet inbox tail".

JSON: {"institution","role","stage","network","endpoint","protocol","node_protocol","nodes",
"network_nodes","network_nodes_up","leaders","admissions","inbox","drafts","braked_own_rules"}. "inbox" and "drafts"
are null if your role has none, or if they could not be read.`,
		Example: "  risknet status\n  risknet status -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error { return showStatus(cmd, c) })
		},
	}
}

func showStatus(cmd *cobra.Command, c *client.Client) error {
	ctx := cmd.Context()
	network, err := c.Network(ctx)
	if err != nil {
		return err
	}
	nodes, err := c.NetworkStatus(ctx)
	if err != nil {
		return err
	}
	endpoint, _ := cmd.Flags().GetString("endpoint")
	out := &statusJSON{
		Institution: c.Profile().Institution,
		Role:        c.Profile().Role(),
		Network:     network.Name,
		Protocol:    network.Protocol,
		Endpoint:    cmp.Or(endpoint, c.Profile().Endpoint),
	}
	ownRows := out.addNodes(nodes.Rows)
	// If a part cannot be read, the state of the nodes may explain why, so it is still printed.
	readErr := cmp.Or(out.readStage(ctx, c), out.readAdmissions(cmd, c, nodes.Rows), out.readInbox(ctx, c), out.readDrafts(ctx, c))
	out.readBrakedOwnRules(cmd, c)
	hostRows := out.hostRows(network.Nodes, nodes.Rows)
	if len(hostRows) > 0 {
		out.HostPayments = newPaymentsJSON(hostRows[0])
	}
	for _, row := range slices.Concat(ownRows, hostRows) {
		out.NodeProtocol = max(out.NodeProtocol, row.AppliesProtocol)
	}
	if err := cli.Emit(cmd, out, out.print); err != nil {
		return err
	}
	for _, warning := range shared.CertificateWarnings(ownRows, time.Now()) {
		cli.Note(cmd, "%s", warning)
	}
	shared.PrintAlarms(cmd, append(ownRows, hostRows...))
	if out.Role == identity.RoleHub {
		shared.NoteWarningsAndCleanup(cmd, c, nil)
	}
	out.warnOfOwnControls(cmd)
	out.warnOfDifferentSettings(cmd)
	out.warnOfHistoryCopies(cmd)
	return readErr
}

// addNodes counts the network's nodes, and returns the rows of the institution's own nodes.
func (s *statusJSON) addNodes(rows []*apiv1.StatusRow) (ownRows []*apiv1.StatusRow) {
	s.OwnNodes = []nodeJSON{}
	s.NodeCount = len(rows)
	s.Leaders = append([]string{}, shared.ClaimedLeaders(rows)...)
	for _, row := range rows {
		if row.Role != "down" {
			s.NodesUp++
		}
		if row.Institution != s.Institution {
			continue
		}
		ownRows = append(ownRows, row)
		s.OwnNodes = append(s.OwnNodes, nodeJSON{
			Name:          row.Name,
			Role:          row.Role,
			Lag:           row.Lag,
			AgeMillis:     row.AgeMs,
			RulesVersion:  row.RulesVersion,
			Alarms:        append([]string{}, row.Alarms...),
			Recording:     newRecordingJSON(row.Recording),
			Counters:      newCountersJSON(row.Counters),
			OwnControls:   newOwnControlsJSON(row.OwnControls),
			Payments:      newPaymentsJSON(row),
			HistoryCopies: newHistoryCopiesJSON(row.HistoryCopies),
		})
	}
	return ownRows
}

// hostRows returns the row of the node that a guest uses. Its alarms include those about the guest's
// own certificates.
func (s *statusJSON) hostRows(nodes []*apiv1.Node, rows []*apiv1.StatusRow) []*apiv1.StatusRow {
	host := slices.IndexFunc(nodes, func(n *apiv1.Node) bool { return n.Api == s.Endpoint && n.Institution != s.Institution })
	if !s.isGuest || host < 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(rows), func(row *apiv1.StatusRow) bool { return row.Name != nodes[host].Name })
}

func (s *statusJSON) readStage(ctx context.Context, c *client.Client) error {
	if c.Profile().Reporter == "" {
		return nil
	}
	institutions, err := c.Institutions(ctx)
	for _, institution := range institutions {
		if institution.Reporter == c.Profile().Reporter {
			s.Stage = institution.Stage
		}
	}
	return err
}

func (s *statusJSON) readInbox(ctx context.Context, c *client.Client) error {
	if s.Role == identity.RoleAuditor {
		return nil
	}
	groups := []waitingJSON{}
	err := c.Inbox(ctx, 0, []string{"new", "taken"}, func(entry *apiv1.InboxEntry) error {
		groups = countEntry(groups, entry)
		return nil
	})
	if grpcstatus.Code(err) == codes.PermissionDenied { // only the institution's own nodes have its inbox
		s.isGuest = true
		return nil
	}
	if err != nil {
		return err
	}
	slices.SortStableFunc(groups, func(a, b waitingJSON) int { return cmp.Compare(a.dueMillis, b.dueMillis) })
	s.Inbox = groups
	return nil
}

// countEntry adds an entry to the group of its event type.
func countEntry(groups []waitingJSON, entry *apiv1.InboxEntry) []waitingJSON {
	i := slices.IndexFunc(groups, func(group waitingJSON) bool { return group.What == entry.What })
	if i < 0 {
		i = len(groups)
		groups = append(groups, waitingJSON{What: entry.What, dueMillis: noDeadline})
	}
	group := &groups[i]
	group.Count++
	if entry.DueMs != 0 && entry.DueMs < group.dueMillis {
		group.dueMillis = entry.DueMs
		group.Due = cli.TimeText(entry.DueMs)
	}
	return groups
}

func (s *statusJSON) readDrafts(ctx context.Context, c *client.Client) error {
	if s.Role != identity.RoleHub || c.Profile().SigningKey == "" || keyfile.IsLocked(c.Profile().SigningKey) { // only a hub key can read drafts
		return nil
	}
	drafts, err := c.Drafts(ctx)
	if err != nil {
		return err
	}
	s.Drafts = new(len(drafts))
	return nil
}

func (s *statusJSON) print(w io.Writer) {
	role := cli.GlossedInstitutionRoles.InLocale(s.Role)
	cli.Printf(w, "you are %s (role: %s) in the network %s\n", textform.OneLine(s.Institution), role, textform.OneLine(s.Network))
	if s.Stage != "" {
		cli.Printf(w, "your institution's stage is %s\n", cli.GlossedStages.InLocale(s.Stage))
	}
	for _, admission := range s.Admissions {
		admission.print(w)
	}
	fmt.Fprintln(w)
	s.printNodes(w)
	s.printBrakedOwnRules(w)
	s.printWaiting(w)
}

func (s *statusJSON) printNodes(w io.Writer) {
	var rows []table.Row
	for _, n := range s.OwnNodes {
		if n.Role == "down" {
			rows = append(rows, table.Row{n.Name, shared.NodeRoleInStatus(n.Role), "–", "–", "–"})
			continue
		}
		age := n.AgeMillis
		if n.Payments != nil {
			age = n.Payments.AgeMillis // also known after a restart
		}
		rows = append(rows, table.Row{n.Name, shared.NodeRoleInStatus(n.Role), n.Lag, cli.AgeText(age), n.RulesVersion})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("node", "role", "lag", "age", "rules"), rows)
	} else {
		cli.Printf(w, "your institution runs no node; you use the node at %s\n", s.Endpoint)
	}
	for _, n := range s.OwnNodes {
		n.Payments.print(w)
		n.Recording.print(w, textform.OneLine(n.Name))
		n.Counters.print(w, textform.OneLine(n.Name))
	}
	s.HostPayments.print(w)
	s.printMissingSettings(w)
	cli.Printf(w, "nodes that are up in the whole network: %d of %d\n", s.NodesUp, s.NodeCount)
	if s.Protocol < s.NodeProtocol {
		cli.Printf(w, "the network uses protocol %d, but your node supports %d; the older advice applies until the hub raises the protocol (docs/operate/upgrade.md)\n",
			s.Protocol, s.NodeProtocol)
	}
	switch {
	case len(s.Leaders) == 0:
		cli.Printf(w, "the network has no leader, so it accepts no changes now; see risknet cluster status\n")
	case len(s.Leaders) > 1:
		cli.Printf(w, "%s\n", shared.SeveralLeadersText(s.Leaders))
	}
}

func (s *statusJSON) printWaiting(w io.Writer) {
	if s.isGuest {
		cli.Printf(w, "the node at %s belongs to another institution, so it has no inbox for you\n", s.Endpoint)
	}
	if s.Inbox == nil {
		return
	}
	fmt.Fprintln(w)
	hasDrafts := s.Drafts != nil && *s.Drafts > 0
	if len(s.Inbox) == 0 && !hasDrafts && len(s.Admissions) == 0 {
		fmt.Fprintln(w, cli.Tr("nothing needs your attention"))
	}
	if len(s.Inbox) > 0 {
		s.printInbox(w)
	}
	if hasDrafts {
		cli.Printf(w, "open drafts: %d; see risknet draft list\n", *s.Drafts)
	}
}

func (s *statusJSON) printInbox(w io.Writer) {
	var rows []table.Row
	total := 0
	for i, group := range s.Inbox {
		total += group.Count
		if i < maxShownEventTypes || group.What == "inbox_full" {
			rows = append(rows, table.Row{shared.InboxHeading(group.What), group.Count, group.Due})
		}
	}
	cli.PrintTable(w, cli.Columns("inbox", "items", "due"), rows)
	cli.Printf(w, "open entries in your inbox: %d; see risknet inbox tail\n", total)
}
