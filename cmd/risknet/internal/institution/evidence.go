package institution

import (
	"encoding/hex"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/internal/loop"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// resolveName replaces a name in --reporter by the reporting id.
func (o *advanceOptions) resolveName(cmd *cobra.Command) error {
	if _, err := risk.ParseID(o.reporter); err == nil || o.reporter == "" {
		return nil
	}
	o.name = o.reporter
	if regexp.MustCompile(`(?i)(^|\W)` + regexp.QuoteMeta(o.name) + `($|\W)`).MatchString(o.comment) {
		return cli.Usagef("comment: every member can read it beside the reporting id; leave the institution's name out")
	}
	return cli.WithNode(cmd, func(c *client.Client) (err error) {
		o.reporter, err = shared.ResolveReporterID(cmd, c, o.name)
		return err
	})
}

// prepareStage does for a named institution what its next stage needs. It leaves other moves to the network.
func (o *advanceOptions) prepareStage(cmd *cobra.Command, c *client.Client, signer *client.Author, to risk.Stage) error {
	member, err := findMember(cmd, c, o.reporter)
	if err != nil {
		return err
	}
	switch from, _ := risk.ParseStage(member.Stage); {
	case from == risk.StageVetted && to == risk.StageSandbox:
		return publishTestListings(cmd, c, signer)
	case from == risk.StageSandbox && to == risk.StageShadow:
		node, err := o.chooseNode(cmd, c, member)
		if err != nil || o.proof != "" {
			return err
		}
		return o.testNode(cmd, c, node)
	case from == risk.StageShadow && to == risk.StageSigned:
		if len(o.purposes) == 0 {
			return cli.Usagef("purposes: are missing; name those of the contract, such as --purposes transaction_screening")
		}
		_, err = o.chooseNode(cmd, c, member)
	}
	return err
}

func publishTestListings(cmd *cobra.Command, c *client.Client, signer *client.Author) error {
	keys, err := c.Keyring(cmd.Context())
	if err == nil {
		_, err = client.PublishConformance(cmd.Context(), signer.WithoutDraft(), keys)
	}
	return err
}

// catchUpTime is how long a node may need for the commands of the stage before.
const catchUpTime = 10 * time.Second

// chooseNode sets --salt, and --node to one of the member's nodes that has the hub's ledger.
func (o *advanceOptions) chooseNode(cmd *cobra.Command, c *client.Client, member *shared.Member) (*apiv1.Node, error) {
	opening, err := cli.FindOpening(cmd, member.Reporter)
	if err != nil {
		return nil, err
	}
	o.salt = hex.EncodeToString(opening.Salt[:])
	network, err := c.Network(cmd.Context())
	if err != nil {
		return nil, err
	}
	for began := time.Now(); o.node == ""; {
		rows, err := c.Status(cmd.Context())
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(rows, func(r *apiv1.StatusRow) bool {
			return r.Institution == member.Name && r.Role != "down" && r.Size >= network.Head.GetSize()
		})
		if i >= 0 {
			o.node = rows[i].Name
		} else if time.Since(began) > catchUpTime || !loop.Pause(cmd.Context(), cli.WaitPollInterval) {
			return nil, problem.Errorf("node: no node of %s is up with the whole ledger; ask it to start its node, and see risknet cluster status", o.name)
		}
	}
	return c.ItsNode(cmd.Context(), opening.Opening, o.node)
}

// testNode sets --proof to a new report beside the profile.
func (o *advanceOptions) testNode(cmd *cobra.Command, c *client.Client, node *apiv1.Node) error {
	report, text, err := c.ConformanceAt(cmd.Context(), node, o.reporter)
	if err != nil {
		return err
	}
	o.proof = filepath.Join(filepath.Dir(cli.InstitutionNamesFile(cmd)), "conformance-"+o.reporter+".json")
	if err := durable.ReplaceFile(o.proof, text); err != nil {
		return err
	}
	cli.Printf(cmd.ErrOrStderr(), "%d probes, %d failed; the report is in %s\n", report.Probes, len(report.Failures), o.proof)
	if len(report.Failures) > 0 {
		return problem.Errorf("node: %s has failed the test; if the test listings are over 30 days old, run risknet institution conformance --publish", node.Name)
	}
	return nil
}
