package institution

import (
	"encoding/hex"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// resolveName replaces a name in --reporter by the reporter id.
func (o *advanceOptions) resolveName(cmd *cobra.Command) error {
	if _, err := risk.ParseID(o.reporter); err == nil || o.reporter == "" {
		return nil
	}
	o.name = o.reporter
	return cli.WithNode(cmd, func(c *client.Client) (err error) {
		o.reporter, err = shared.ResolveReporterID(cmd, c, o.name)
		return err
	})
}

// catchUpTime is how long a node may need for the commands of the stage before.
const catchUpTime = 10 * time.Second

// request reads the flags. The steps that a stage needs run only if the institution is given by name.
func (o *advanceOptions) request(cmd *cobra.Command) (request usecase.MoveInstitution, err error) {
	request = usecase.MoveInstitution{Comment: o.comment, Purposes: o.purposes, Prepares: o.name != ""}
	candidate := &request.Institution
	*candidate = usecase.AdmissionCandidate{
		NamesFile: cli.InstitutionNamesFile(cmd), Node: o.node, ReportFile: o.proof, Patience: catchUpTime,
	}
	if candidate.Reporter, err = risk.ParseID(o.reporter); err != nil {
		return request, cli.Usagef("reporter: %v; see institution list", err)
	}
	if request.To, err = risk.ParseStage(o.to); err != nil {
		return request, cli.Usagef("to: %v", err)
	}
	if request.Prepares || o.proof == "" && o.node == "" {
		return request, nil
	}
	if o.node == "" {
		return request, cli.Usagef("node: required; specify the institution's own node with --node")
	}
	salt, err := hex.DecodeString(o.salt)
	if err != nil || len(salt) != 16 {
		return request, cli.Usagef("salt: %q is not a salt of 32 hex digits; use the salt printed by `institution apply --send`; it proves that %s is the institution's node", o.salt, o.node)
	}
	candidate.Salt = (*[16]byte)(salt)
	return request, nil
}

// testNode runs the conformance test if the institution is in the sandbox, and sets the tested node.
func testNode(cmd *cobra.Command, c *client.Client, candidate *usecase.AdmissionCandidate) error {
	institution, err := c.FindInstitution(cmd.Context(), candidate.Reporter.String())
	if err != nil || institution.Stage != risk.StageSandbox.String() {
		return err
	}
	node, err := candidate.FindNode(cmd.Context(), c)
	if err != nil {
		return err
	}
	candidate.Node = node.Name
	report, err := candidate.Test(cmd.Context(), c, node)
	if err != nil {
		return err
	}
	cli.Printf(cmd.ErrOrStderr(), "%d probes, %d failed; the report is in %s\n", report.Probes, len(report.Failures), candidate.ReportPath())
	if len(report.Failures) > 0 {
		return problem.Errorf("node: %s failed the test; if the test listings are over 30 days old, run risknet institution conformance --publish", node.Name)
	}
	return nil
}
