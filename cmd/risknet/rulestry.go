package main

import (
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/rules"
)

func newRulesTryCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "try FILE|VERSION", Short: "Show which past payments a rule set would have stopped",
		Long: `Runs a rule set beside the one in force, over the answers that your nodes keep. The output shows
which allowed payments the set would have stopped, and which stopped payments it would have allowed.
It groups them by rule, advice, channel and amount. It also shows how they ended, if you have
recorded that (risknet decision outcome). A payment is stopped by any advice above observe. The
advice of listings stays as it was.

A file with one rule or a list of rules is tried together with the set in force, as "risknet rules
add" would publish it; - is standard input.

With a profile of the hub, the command asks a node of each member. Members send only counts, with
random noise added for privacy. They send "few" for fewer than 20 payments or 5 payees. Each member
sees the question.

JSON: {"from","to","payments","left_out","institutions","quiet","missing","cut","outcomes_cut",
"in_force","hash","passing","stopped","released","blind","examples"}. from and to are RFC 3339.
stopped and released have "payments", "few" (institutions that gave no number), counts by how
payments ended, and the lists by_rule, by_advice, by_channel and by_amount.
  left_out       checks that a node failed to store
  quiet          members with few or no payments
  missing        nodes or members that gave no result
  cut            why the period was shortened, if it was
  outcomes_cut   true if reading the outcomes timed out
  blind          for each rule, the payments for which its counters did not exist yet`,
		Example: "  risknet rules try one-rule.yaml\n  risknet rules try rules.yaml\n  risknet rules try 7 --since 2026-12-01 --until 2026-12-07 -o json", Args: cobra.ExactArgs(1)}
	since := cmd.Flags().String("since", "24h", "only payments from this `time` on: 10:00, 2h for two hours ago, 2026-12-31 or 2026-12-31 10:00")
	until := cmd.Flags().String("until", "", "only before this `time`; a date includes that whole day")
	within := cmd.Flags().Duration("within", 10*time.Minute, "how long a node may work on it, up to 10m; the newest payments come first")
	examples := cmd.Flags().Uint32("examples", 5, "show up to this number of payments that would be stopped, at most 100")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		req := &apiv1.TryRulesRequest{Examples: *examples}
		if req.FromMs, req.ToMs, err = parseTrialPeriod(*since, *until, wallclock.Now()); err != nil {
			return err
		}
		if req.Seconds, err = parseWithinFlag(*within); err != nil {
			return err
		}
		if req.Source, err = readTrialSource(cmd, args[0]); err != nil {
			return err
		}
		return withNode(cmd, func(c *client.Client) error {
			result, err := c.AskTrial(cmd.Context(), req)
			if err != nil {
				return err
			}
			out := newTrialJSON(result)
			return emit(cmd, out, func(w io.Writer) { out.print(w) })
		})
	}
	return cmd
}

// readTrialSource returns the source of the rule set to try. If the input holds only individual
// rules rather than a whole set, they are merged into the active set. readTrialSource also prints
// the differences from the active set, because a rule omitted by accident would let more payments
// through.
func readTrialSource(cmd *cobra.Command, arg string) ([]byte, error) {
	read := readAnySource
	if arg == "-" {
		read = readRulesToAdd
	}
	source, err := read(cmd, arg)
	if err != nil {
		return nil, err
	}
	if rules.IsRulesOnly(source) {
		merged, err := mergeWithActive(cmd, arg, source)
		return []byte(merged.Source), err
	}
	compile := rules.Compile
	if _, err := strconv.ParseUint(arg, 10, 32); err != nil { // a file rather than a version number
		compile = func(source []byte) (*rules.Program, error) { return rules.CompileNew(source) }
	}
	if _, err := compile(source); err != nil {
		return nil, noteProblems(cmd, err, arg)
	}
	noteChangesFromActive(cmd, source)
	return source, nil
}

// parseTrialPeriod parses --since and --until. An empty --since is rejected, because it usually
// comes from an unset shell variable.
func parseTrialPeriod(since, until string, now time.Time) (start, end int64, err error) {
	if since == "" {
		return 0, 0, usagef("since: is empty; leave it out for the last day, or give a time, such as 7d")
	}
	if start, end, err = parsePeriodFlags("until", since, until, now); err == nil && start > now.UnixMilli() {
		err = usagef("since: %s is in the future; give a time in the past", since)
	}
	return start, end, err
}

func parseWithinFlag(d time.Duration) (uint32, error) {
	if d < time.Second || d > 10*time.Minute {
		return 0, usagef("within: must be 1s to 10m")
	}
	return uint32(d / time.Second), nil
}
