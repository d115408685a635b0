package decision

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/usecase"
)

// releaseSteps collects the commands that release a false positive, and their explanations. These are printed
// first, as comments, so that the steps can be pasted into a shell.
type releaseSteps struct {
	cmd                *cobra.Command
	comments, commands []string
}

// printReleaseSteps prints the equivalent of the console's "Release a false positive".
func printReleaseSteps(w io.Writer, cmd *cobra.Command, c *client.Client, d *apiv1.Decision) {
	if !usecase.MayBeFalsePositive(d) {
		return
	}
	steps := &releaseSteps{cmd: cmd}
	release := usecase.Release{Decision: d}
	plan, err := release.Plan(cmd.Context(), c)
	switch {
	case err != nil:
		steps.addOutcome(d)
		steps.add(cli.Tr("the current listings are unknown: %s", usecase.CauseText(err)))
	case plan.Err() != nil:
		steps.addOutcome(d)
		steps.addObstacles(plan.Obstacles)
	default:
		steps.addRelease(c, plan)
	}
	steps.addOtherReasons(release.OtherReasons())
	if lines := slices.Concat(steps.comments, steps.commands); len(lines) > 0 {
		fmt.Fprintf(w, "%s\n  %s\n", cli.Tr("if this is a false positive:"), strings.Join(lines, "\n  "))
	}
}

func (s *releaseSteps) add(comment string) {
	if line := "# " + textform.OneLine(comment); !slices.Contains(s.comments, line) {
		s.comments = append(s.comments, line)
	}
}

// addCommand adds a command that reaches the same node as the running one.
func (s *releaseSteps) addCommand(words ...string) {
	for _, name := range []string{"profile", "endpoint"} {
		if flag := s.cmd.Flag(name); flag != nil && flag.Changed {
			words = append(words, "--"+name, flag.Value.String())
		}
	}
	for i, word := range words {
		words[i] = problem.ShellQuote(word)
	}
	if line := "risknet " + strings.Join(words, " "); !slices.Contains(s.commands, line) {
		s.commands = append(s.commands, line)
	}
}

func (s *releaseSteps) addOutcome(d *apiv1.Decision) {
	if d.LastFinding() == nil {
		s.addCommand("decision", "outcome", "confirmed_good", "--decision", d.Id)
	}
}

func (s *releaseSteps) addRelease(c *client.Client, plan *usecase.ReleasePlan) {
	var hidden, added []string
	for _, l := range plan.Listings() {
		hidden = append(hidden, l.Id)
		if l.IsNew {
			added = append(added, l.Id)
		}
	}
	s.add(cli.Tr("the exception hides these listings until the complaint's deadline, unless one is upheld or new evidence arrives: %s", strings.Join(hidden, ", ")))
	if len(added) > 0 {
		s.add(cli.Tr("review these first, because the decision does not include them: %s", strings.Join(added, ", ")))
	}
	s.addOutcome(plan.Decision)
	if plan.IsDone() {
		s.add(cli.Tr("the complaint and the exception exist already"))
		return
	}
	if ids := plan.Undisputed(); len(ids) > 0 {
		words := []string{"complaint", "open"}
		for _, id := range ids {
			words = append(words, "--listing", id.String())
		}
		if !s.canFileThroughHub(c) {
			s.add(cli.Tr("the hub has no sealing key, so --own files the complaint under your own reporter id"))
			words = append(words, "--own")
		}
		s.addCommand(append(words, "--ground", "wrong_facts")...)
	}
	s.addCommand("override", "put", "--decision", plan.Decision.Id, "--advice", "allow", "--comment", cli.Tr("{comment}false positive"))
}

// canFileThroughHub returns true if it cannot tell, because the other route reveals who has complained.
func (s *releaseSteps) canFileThroughHub(c *client.Client) bool {
	network, err := c.Network(s.cmd.Context())
	if err != nil || network.Hub == c.Profile().Reporter {
		return true
	}
	keys, _, err := c.SealingKeys(s.cmd.Context())
	return err != nil || keys[network.Hub] != nil
}

func (s *releaseSteps) addObstacles(obstacles []usecase.ReleaseObstacle) {
	for _, obstacle := range obstacles {
		s.add(cli.Tr("%s", obstacle.Text))
		if obstacle.Kind == usecase.ReleaseOwnListing {
			s.addCommand("list", "lift", obstacle.Listing.Id, "--reason", "error")
		}
	}
}

func (s *releaseSteps) addOtherReasons(reasons []*apiv1.Reason) {
	for _, r := range reasons {
		if remedy, ok := usecase.OwnStopRemedy(r); ok {
			s.add(cli.Tr("%s", remedy))
		}
		switch usecase.StopSourceOf(r) {
		case usecase.StoppedByOwnRule:
			s.addCommand("rules", "show", "--here")
		case usecase.StoppedByOwnAdvice:
			s.addCommand("override", "list")
		case usecase.StoppedByNetworkRule:
			s.add(cli.Tr("rule %s still runs; unless it matched because of a listing, ask the hub to change it", r.Rule))
		case usecase.StoppedByFault: // the reason's text names the fault
		}
	}
}
