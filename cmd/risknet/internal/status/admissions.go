package status

import (
	"cmp"
	"io"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// admissionJSON is an institution on its way to live.
type admissionJSON struct {
	Institution string `json:"institution"`
	Stage       string `json:"stage"` // empty until it has joined
	Missing     string `json:"missing"`
	Command     string `json:"command,omitempty"` // for the hub
	HasNodeUp   bool   `json:"node_up"`

	missing i18n.Text
}

// readAdmissions finds all of them for the hub, and else only the caller.
func (s *statusJSON) readAdmissions(cmd *cobra.Command, c *client.Client, nodes []*apiv1.StatusRow) error {
	if s.Role != identity.RoleHub {
		if command, missing := shared.NextStage(s.Institution, s.Stage); command != "" {
			s.addAdmission(admissionJSON{Institution: s.Institution, Stage: s.Stage, missing: missing}, nodes)
		}
		return nil
	}
	members, err := shared.LoadMembers(cmd, c)
	if err != nil {
		return err
	}
	isSeen := map[string]bool{}
	for _, m := range members {
		name := cmp.Or(m.Name, m.Reporter)
		isSeen[name] = true
		if command, missing := shared.NextStage(name, m.Stage); command != "" {
			s.addAdmission(admissionJSON{Institution: name, Stage: m.Stage, Command: command, missing: missing}, nodes)
		}
	}
	openings, err := admin.LoadOpenings(cli.InstitutionNamesFile(cmd))
	for _, o := range openings {
		if !isSeen[o.Name] && slices.ContainsFunc(nodes, func(n *apiv1.StatusRow) bool { return n.Institution == o.Name }) {
			isSeen[o.Name] = true
			missing := i18n.Textf("its own risknet institution join; after 24 hours, approve its request again")
			s.addAdmission(admissionJSON{Institution: o.Name, missing: missing}, nodes)
		}
	}
	return err
}

func (s *statusJSON) addAdmission(a admissionJSON, nodes []*apiv1.StatusRow) {
	a.Missing = a.missing.String()
	a.HasNodeUp = slices.ContainsFunc(nodes, func(n *apiv1.StatusRow) bool { return n.Institution == a.Institution && n.Role != "down" })
	s.Admissions = append(s.Admissions, a)
}

func (a *admissionJSON) print(w io.Writer) {
	cli.Printf(w, "%s is not live yet, and is waiting for %s\n", textform.OneLine(a.Institution), a.missing)
	if _, err := risk.ParseID(a.Institution); err == nil {
		cli.Printf(w, "  its name is not in your openings.txt; ask the colleague who approved it\n")
		return
	}
	if a.Stage != "" && !a.HasNodeUp {
		cli.Printf(w, "  none of its nodes is responding\n")
	}
	if a.Command != "" {
		cli.Printf(w, "  next: %s\n", textform.OneLine(a.Command))
	}
}
