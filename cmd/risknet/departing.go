package main

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// member is an institution together with its name. The ledger holds only a pseudonym, the reporting
// id. The name comes from openings.txt, a file next to the hub's profile.
type member struct {
	*apiv1.Institution
	name         string              // empty if not in openings.txt
	nodes        []string            // names of its nodes; none if name is empty
	certificates []issuedCertificate // still-valid certificates, if the institution has left
}

func (m *member) String() string { return explain.InstitutionText(m.name, m.Reporter).String() }

// Chinese is like String, but in Chinese.
func (m *member) Chinese() string { return explain.InstitutionText(m.name, m.Reporter).Chinese() }

// loadMembers returns all institutions with their names and nodes.
func loadMembers(cmd *cobra.Command, c *client.Client) ([]member, error) {
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		return nil, err
	}
	network, err := c.Network(cmd.Context())
	if err != nil {
		return nil, err
	}
	institutionNames, err := client.LoadOpenings(institutionNamesFile(cmd))
	if err != nil {
		return nil, err
	}
	members := make([]member, len(institutions))
	for i, entry := range institutions {
		members[i].Institution = entry
		members[i].name = client.InstitutionName(institutionNames, entry)
		for _, n := range network.Nodes {
			if members[i].name != "" && n.Institution == members[i].name {
				members[i].nodes = append(members[i].nodes, n.Name)
			}
		}
	}
	return members, nil
}

// addValidCertificates fills in the still-valid certificates of institutions that have left the
// network. It reads the copies of issued certificates that are stored next to the CA certificate.
func addValidCertificates(cmd *cobra.Command, c *client.Client, members []member) error {
	hasLeft := func(m member) bool { return m.name != "" && m.Stage == risk.StageExited.String() }
	if !slices.ContainsFunc(members, hasLeft) {
		return nil
	}
	issued, err := readCertificateCopies(c.Profile().CA)
	if err == nil {
		issued, err = filterValidCertificates(cmd, c, issued)
	}
	if errors.Is(err, errors.ErrUnsupported) { // an older node does not list revocations
		return nil
	}
	for i := range members {
		for _, entry := range issued {
			if hasLeft(members[i]) && entry.Institution == members[i].name {
				members[i].certificates = append(members[i].certificates, entry)
			}
		}
	}
	return err
}

func findMember(cmd *cobra.Command, c *client.Client, reporter string) (*member, error) {
	if _, err := risk.ParseID(reporter); err != nil {
		return nil, usagef("reporter: %v; see institution list", err)
	}
	members, err := loadMembers(cmd, c)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(members, func(m member) bool { return m.Reporter == reporter })
	if index < 0 {
		return nil, problem.Errorf("reporter: no institution %s was admitted; see institution list", reporter)
	}
	return &members[index], nil
}

// addDepartureWarnings replaces reporting ids in the warnings with names. It also adds warnings for
// institutions that have left but still have valid certificates or nodes.
func addDepartureWarnings(warnings []string, members []member) (cleanupWarnings []string) {
	for _, m := range members {
		for i := range warnings {
			warnings[i] = strings.ReplaceAll(warnings[i], "institution "+m.Reporter, m.String())
		}
		isAdmittedAgain := slices.ContainsFunc(members, func(other member) bool { return other.name == m.name && other.Stage != m.Stage })
		if m.Stage != risk.StageExited.String() || isAdmittedAgain {
			continue
		}
		if len(m.certificates) > 0 {
			cleanupWarnings = append(cleanupWarnings, m.validCertificatesWarning())
		}
		for _, node := range m.nodes {
			cleanupWarnings = append(cleanupWarnings, tr("%s has left, but its node %s is still in the network; run: risknet cluster remove --node %s", &m, node, node))
		}
	}
	return append(warnings, cleanupWarnings...)
}

func (m *member) validCertificatesWarning() string {
	holders := certificateHolderNames(m.certificates)
	if len(m.certificates) == 1 {
		return tr("%s has left, but 1 certificate is still valid (%s); run: risknet ca revoke --institution %s", m, holders, m.name)
	}
	return tr("%s has left, but %s certificates are still valid (%s); run: risknet ca revoke --institution %s", m, formatCount(len(m.certificates)), holders, m.name)
}

// institutionNamesFile returns the path of the file that lists institution names.
func institutionNamesFile(cmd *cobra.Command) string {
	profile, _ := cmd.Flags().GetString("profile")
	return filepath.Join(filepath.Dir(profile), "openings.txt")
}

// noteWarningsAndCleanup prints the given warnings, plus any cleanup that remains after
// institutions have left.
func noteWarningsAndCleanup(cmd *cobra.Command, c *client.Client, warnings []string) {
	if _, err := os.Stat(institutionNamesFile(cmd)); err != nil && len(warnings) == 0 {
		return // without the names, no further warnings can be found
	}
	members, _ := loadMembers(cmd, c)
	if err := addValidCertificates(cmd, c, members); err != nil {
		note(cmd, "warning: institutions that have left may still have valid certificates: %v", causeForNote(err))
	}
	for _, warning := range addDepartureWarnings(warnings, members) {
		note(cmd, "warning: %s", oneLine(warning))
	}
}

func newInstitutionSuspendCommand() *cobra.Command {
	var o advanceOptions
	var forGood, yes, revoke bool
	cmd := &cobra.Command{Use: "suspend --reporter ID", Short: "Suspend an institution",
		Long: `Suspends an institution. The network then refuses all its reports and other commands, and its nodes
mark their answers as "unenforced", which tells its systems not to act on them. Only the hub can
suspend an institution, and the required number of its keys (usually two) must sign. In a terminal,
the command shows the institution and asks for confirmation.

Other institutions' nodes cannot know that it is suspended, so it can still check and export listings
there. Only revoking its certificates and removing its nodes closes everything. The command prints the
commands for that.

To undo a suspension within a day, run "risknet institution advance" and set --to to the previous
stage. After that day, the institution can only leave the network (--to exited).

If the network's protocol version is below 4, a suspension cannot be undone. So in a terminal, the
command quarantines a live institution instead, which stops its reports and can be undone. Pass
--for-good to suspend it anyway.

The command also lists the institution's remaining permits for payment products (see "risknet
permit"). Pass --revoke-products to revoke these permits.

JSON: {"reporter","stage","size"}.`,
		Example: "  risknet --profile hub.yaml institution suspend --reporter 1cf7… --comment 'licence withdrawn'\n" +
			"  risknet --profile hub.yaml institution suspend --reporter 1cf7… --for-good --yes", Args: cobra.NoArgs}
	cmd.Flags().StringVar(&o.reporter, "reporter", "", "the institution's reporting `id` (required)")
	cmd.Flags().StringVar(&o.comment, "comment", "", "a one-line comment, which is stored in the ledger")
	cmd.Flags().BoolVar(&forGood, "for-good", false, "suspend the institution even if the suspension cannot be undone")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&revoke, "revoke-products", false, "also revoke the institution's permits for payment products")
	_ = cmd.MarkFlagRequired("reporter")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if revoke && writesDraft(cmd) {
			return usagef("revoke-products: does not work with --draft; use risknet permit revoke, which needs no second signature")
		}
		return withNode(cmd, func(c *client.Client) error {
			institution, err := findMember(cmd, c, o.reporter)
			if err != nil {
				return err
			}
			network, err := c.Network(cmd.Context())
			if err != nil {
				return err
			}
			canBeUndone := network.Protocol >= firstProtocolWithUndo
			if o.to, err = confirmSuspensionStage(cmd, institution, forGood, yes, isTerminal(os.Stdin), canBeUndone); err != nil {
				return err
			}
			if err := o.advance(cmd); err != nil {
				return err
			}
			if err := o.listOrRevokePermits(cmd, revoke); err != nil {
				return err
			}
			if o.to != risk.StageQuarantined.String() {
				noteRemainingAccess(cmd, institution)
				if canBeUndone {
					note(cmd, "to undo the suspension within a day: risknet institution advance --reporter %s --to %s", o.reporter, institution.Stage)
				}
				return nil
			}
			note(cmd, "%s can no longer send reports", institution)
			note(cmd, "to undo the quarantine: risknet institution advance --reporter %s --to live", o.reporter)
			note(cmd, "to suspend the institution permanently, wait a day and run: risknet institution suspend --reporter %s --for-good", o.reporter)
			return nil
		})
	}
	return cmd
}

// firstProtocolWithUndo is the first protocol in which a suspension can be undone within a day.
const firstProtocolWithUndo = 4

// confirmSuspensionStage asks for confirmation and returns the institution's new stage.
//
// The stage is normally "suspended". However, an old protocol cannot undo a suspension. At a
// terminal, a live institution is then quarantined instead, unless forGood is true.
//
// Without a terminal, confirmation is required only if forGood is true.
func confirmSuspensionStage(cmd *cobra.Command, institution *member, forGood, yes, isInteractive, canBeUndone bool) (stage string, err error) {
	suspended, isLive := risk.StageSuspended.String(), institution.Stage == risk.StageLive.String()
	if !forGood && !isInteractive { // scripts always get the suspension they ask for
		return suspended, nil
	}
	nodes := cmp.Or(strings.Join(institution.nodes, ", "), tr("{nodes of an institution}none known"))
	switch {
	case canBeUndone:
		return suspended, confirm(cmd, yes, "%s is %s (nodes: %s). Once suspended, it cannot send reports or other commands. You can undo the suspension within a day. Suspend it?", institution, glossedStages.text(institution.Stage), nodes)
	case forGood:
		return suspended, confirm(cmd, yes, "%s is %s (nodes: %s). Once suspended, it cannot send reports or other commands, and can only leave the network. This cannot be undone. Suspend it?", institution, glossedStages.text(institution.Stage), nodes)
	case isLive:
		return risk.StageQuarantined.String(), confirm(cmd, yes, "%s is live (nodes: %s). Once quarantined, it cannot send reports. You can undo the quarantine. Quarantine it?", institution, nodes)
	case institution.Stage == risk.StageQuarantined.String():
		return "", problem.Errorf("reporter: %s is already quarantined and cannot send reports; to suspend it permanently, add --for-good", institution)
	}
	return suspended, confirm(cmd, yes, "%s is %s. Once suspended, it must apply again. Suspend it?", institution, glossedStages.text(institution.Stage))
}

// confirmSuspension asks for confirmation if the command would suspend an institution and runs at a
// terminal.
func (o *advanceOptions) confirmSuspension(cmd *cobra.Command) error {
	if o.to != risk.StageSuspended.String() || !isTerminal(os.Stdin) {
		return nil
	}
	return withNode(cmd, func(c *client.Client) error {
		institution, err := findMember(cmd, c, o.reporter)
		if err != nil {
			return err
		}
		network, err := c.Network(cmd.Context())
		if err == nil {
			_, err = confirmSuspensionStage(cmd, institution, true, false, true, network.Protocol >= firstProtocolWithUndo)
		}
		return err
	})
}

// removeInstitution removes an institution from the network and prints the remaining cleanup tasks.
func (o *advanceOptions) removeInstitution(cmd *cobra.Command) error {
	return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		institution, err := findMember(cmd, c, o.reporter)
		if err != nil {
			return err
		}
		if err := confirm(cmd, !isTerminal(os.Stdin), "%s is %s. An institution that has left can never return. Remove it from the network?", institution, glossedStages.text(institution.Stage)); err != nil {
			return err
		}
		id, err := risk.ParseID(o.reporter)
		if err != nil {
			return err
		}
		receipt, err := signer.Do(cmd.Context(), &risk.ChangeStage{Reporter: id, To: risk.StageExited, Comment: o.comment}, nil, nil)
		if err != nil {
			return err
		}
		if status, err := c.NetworkStatus(cmd.Context()); err == nil {
			noteWarningsAndCleanup(cmd, c, status.Warnings)
		}
		out := stageJSON{o.reporter, risk.StageExited.String(), receipt.Leaf + 1}
		return emit(cmd, out, func(w io.Writer) { printf(w, "%s has left\n", institution) })
	})
}
