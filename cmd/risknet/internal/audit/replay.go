package audit

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/serving"
)

// replayedJSON is the output of "audit replay" without --check.
type replayedJSON struct {
	Size    uint64 `json:"size"`
	Root    string `json:"root"`
	Entries uint64 `json:"entries"`
	Time    string `json:"time"`
	Missing uint64 `json:"bodies_missing"`
	OK      bool   `json:"ok"`

	RulesVersion uint32   `json:"rules_version"` // the active rule set; 0 if there was none
	RulesOff     []string `json:"rules_off,omitempty"`
	// The rule set that was active at only some institutions, if any.
	StagedVersion      uint32   `json:"staged_version,omitempty"`
	StagedInstitutions []string `json:"staged_institutions,omitempty"`
}

func (r *replayedJSON) print(w io.Writer) {
	cli.Printf(w, "replayed %s ledger entries; all results and state digests match; root %s at %s\n",
		cli.FormatCount(int(r.Entries)), r.Root, r.Time)
	if r.RulesVersion == 0 {
		cli.Printf(w, "no rule set was active\n")
	} else {
		cli.Printf(w, "rule set %d was active; to see its rules, run: risknet rules show %[1]d\n", r.RulesVersion)
	}
	for _, rule := range r.RulesOff {
		cli.Printf(w, "its rule %s was turned off\n", rule)
	}
	if r.StagedVersion != 0 {
		cli.Printf(w, "at %s, rule set %d was active instead\n", textform.OneLine(strings.Join(r.StagedInstitutions, ", ")), r.StagedVersion)
	}
}

// replayOptions holds the flags of "audit replay".
type replayOptions struct {
	until       uint64    // number of ledger entries to replay; 0 means all
	at          time.Time // point in time to replay to; zero without --at
	keys        string    // file with the keys that hash identifiers
	braked      []string  // rules to run in an earlier version
	institution string
	check       shared.CheckOptions
}

func newAuditReplayCommand() *cobra.Command {
	var o replayOptions
	cmd := &cobra.Command{
		Use:   "replay [--at TIME | --until SIZE] [--check FILE]",
		Short: "Replay the ledger, and show what checks would have returned in the past",
		Long: `Run the commands in the ledger again on this machine, and verify that each has the recorded result.
Use --at to stop at a time, or --until to stop after a number of ledger entries.

With --check, the command then runs the checks in a file as a node would have run them at that
point. To reproduce a past decision, pass the "size" field of that decision to --until. This is more
exact than --at, because a node can be a few seconds behind the ledger.

If a rule set was active at only some institutions, use --institution to specify whose node made the
decision.

A node falls back to the previous version of a rule if the new version stops too many payments. The
ledger does not record this, but the node's decision lists such rules in "braked_rules". Pass their
names to --braked. If the node went back more than one rule set, add the set's number: "too-large@2"
means the rule "too-large" as it was in set 2. The node's institution can look up the number with
"risknet rules brake".

The contents of some listings may have been erased or replaced in the meantime. The JSON field
"bodies_missing" counts these listings. If such a listing could have changed a decision, the advice
is "not_known" and the exit code is 1. The field "error" then names the listing, and "remaining"
shows the decision without that listing.`,
		Example: "  risknet --profile auditor.yaml audit replay\n  risknet --profile auditor.yaml audit replay --until 1200 --check payments.csv --column ip_address=ip\n  risknet --profile auditor.yaml audit replay --at \"2026-03-04 10:00\" --check phones.txt --kind phone",
		Args:    cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.Uint64Var(&o.until, "until", 0, "stop after this number of ledger entries (default: replay all entries)")
	at := flags.String("at", "", "stop at this `time`, such as \"10:00\", \"2026-12-31 10:00\" or \"2h\" (two hours ago)")
	flags.StringVar(&o.check.File, "check", "", "run the checks in this csv or ndjson `file`; use - for standard input")
	o.check.Table = cli.AddTableFlags(cmd, cli.ListFormatsHelp)
	shared.AddAmountUnitFlag(cmd, &o.check.Question)
	flags.StringSliceVar(&o.braked, "braked", nil,
		"run the previous version of these `rules`; copy their names from \"braked_rules\" in the original decision")
	flags.StringVar(&o.institution, "institution", "",
		"`name` of the institution whose node made the decision; required if a rule set was active at only some institutions")
	flags.StringVar(&o.keys, "token-keys", "", "`file` with the keys that were used to hash identifiers; needed if those keys are no longer in use (default: get the current keys from the node)")
	shared.AddNoSubjectsFlag(cmd, &o.check.Question)
	kind := cli.KindFlag(cmd, "read the --check file as one identifier per line, all of this kind")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if len(o.braked) > 0 && o.check.File == "" {
			return cli.Usagef("braked: this flag requires --check FILE")
		}
		if o.institution != "" && o.check.File == "" {
			return cli.Usagef("institution: this flag requires --check FILE")
		}
		for _, name := range []string{"kind", "token-keys"} {
			if flags.Changed(name) && o.check.File == "" {
				cli.Note(cmd, "warning: %s: ignored without --check FILE", name)
			}
		}
		o.check.SetKind(*kind)
		if err := o.setTime(*at, wallclock.Now()); err != nil {
			return err
		}
		a, err := openAudit(cmd)
		if err != nil {
			return err
		}
		defer a.log.Close()
		// Shared code names these two inputs after the flag of "risknet check" and after a node's setting.
		return problem.Rename(problem.Rename(a.replay(cmd, o), "file", "check"), "token_keys", "token-keys")
	}
	return cmd
}

// setTime parses the value of --at and stores it in o.at. It does nothing if text is empty.
func (o *replayOptions) setTime(text string, now time.Time) error {
	if text == "" {
		return nil
	}
	if o.until != 0 {
		return cli.Usagef("at: cannot be combined with --until; use only one of the two flags")
	}
	millis, isDay, err := cli.ParsePastTime(text, now)
	switch {
	case err != nil:
		return cli.TimeError("at", err)
	case isDay:
		return cli.Usagef("at: %s has no time of day; add one, as in %[1]s 10:00", text)
	case millis > now.UnixMilli():
		return cli.Usagef("at: %s is in the future; specify a time in the past", text)
	}
	o.at = time.UnixMilli(millis)
	return nil
}

func (a *auditor) replay(cmd *cobra.Command, o replayOptions) error {
	ctx := cmd.Context()
	checkpoint, err := a.log.Checkpoint(ctx)
	if err != nil {
		return err
	}
	var checks io.ReadCloser
	var keys []serving.TokenKey
	if o.check.File != "" { // fail early, because the replay may take an hour
		if checks, _, _, err = cli.OpenInput(cmd, o.check.File); err != nil {
			return err
		}
		defer checks.Close()
		if keys, err = a.tokenKeys(cmd, o.keys); err != nil {
			return err
		}
	}
	switch {
	case !o.at.IsZero():
		if o.until, err = a.log.SizeAt(ctx, checkpoint, o.at); err != nil {
			return err
		}
		if o.until == 0 {
			return cli.Usagef("at: the network did not exist yet; specify a later time")
		}
	case o.until == 0:
		o.until = checkpoint.Size
	case o.until > checkpoint.Size:
		return problem.Errorf("until: %d is beyond the end of the ledger; specify a number from 1 to %d",
			o.until, checkpoint.Size)
	}
	options, endProgress := a.options(cmd, true /* withBodies */)
	replica, report, err := audit.VerifyAt(ctx, a.log, checkpoint, o.until, options)
	endProgress()
	if errors.Is(err, audit.ErrBeforeNodeJoined) {
		flag := "at"
		if o.at.IsZero() {
			flag = "until"
		}
		return fmt.Errorf("%s: %w", flag, err)
	}
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	defer replica.Close()
	if o.check.File != "" {
		return o.replayChecks(cmd, replica, checks, keys)
	}
	active, err := replica.ActiveRules(o.at)
	if err != nil {
		return err
	}
	out := replayedJSON{
		Size:               report.Size,
		Root:               hex.EncodeToString(report.Root[:]),
		Entries:            report.Entries,
		Time:               cli.TimeText(report.Time.UnixMilli()),
		Missing:            report.Missing,
		OK:                 true,
		RulesVersion:       active.Version,
		RulesOff:           active.Off,
		StagedVersion:      active.StagedVersion,
		StagedInstitutions: active.StagedAt,
	}
	return cli.Emit(cmd, out, out.print)
}

// replayChecks answers the payment checks in the --check file as a node would have answered them in
// the past. replica is the local copy of the network's data that the replay has built.
func (o *replayOptions) replayChecks(cmd *cobra.Command, replica *audit.Replica, file io.ReadCloser, keys []serving.TokenKey) error {
	past, err := replica.StateAt(cmd.Context(), keys, o.at)
	if err != nil {
		return err
	}
	if err := past.AnswerAs(o.institution); err != nil {
		return err
	}
	if err := past.BrakeRules(o.braked); err != nil {
		return err
	}
	if err := o.check.RefuseUnclearAmounts(file); err != nil {
		return err
	}
	lines, err := o.check.Table.Open(cmd, file, o.check.OpenRows)
	if err != nil {
		return err
	}
	out := &replayedAnswerWriter{AnswerWriter: shared.AnswerWriter{Rows: cli.NewRowWriter(cmd)}, past: past}
	checker := &client.Checker{Template: o.check.Question, Answer: out.writeAnswer}
	answered, err := checker.RunOffline(cmd.Context(), lines, past.Keyring, out.check)
	return errors.Join(out.Rows.Finish(err), out.failedChecksError(answered))
}

// replayedAnswerWriter prints the answers to replayed checks. An answer is unknown if it may depend on a
// listing whose contents were erased or replaced later. replayedAnswerWriter prints a
// notKnownJSON in place of such an answer.
type replayedAnswerWriter struct {
	shared.AnswerWriter
	past *audit.PastState

	notKnown      *audit.UnknownAnswerError // why the latest answer is unknown, or nil
	notKnownCount int                       // number of unknown answers so far
}

// notKnownJSON is printed in place of an unknown answer. Its advice is "not_known", which no real
// answer has. So even a program that reads only the advice cannot mistake it for an answer.
type notKnownJSON struct {
	Line              int               `json:"line"`
	Advice            string            `json:"advice"`
	Error             string            `json:"error"`
	Lost              []lostListingJSON `json:"lost_listings"`
	UnidentifiedCount int               `json:"lost_others"` // lost listings and allowlist entries whose identifier is unknown
	Remaining         partialAnswerJSON `json:"remaining"`   // the answer without the lost listings
}

// lostListingJSON describes how and when the contents of a listing were lost.
type lostListingJSON struct {
	Listing string `json:"listing"`
	How     string `json:"how"`
	At      string `json:"at,omitempty"`
	Leaf    uint64 `json:"leaf,omitempty"`
}

type partialAnswerJSON struct {
	Advice  string               `json:"advice"`
	Listed  bool                 `json:"listed"`
	Reasons []apiv1.AnswerReason `json:"reasons"`
	apiv1.AnswerSettlement
}

// check answers one payment check. If the answer is unknown, check records the cause for the next
// call of writeAnswer.
func (w *replayedAnswerWriter) check(ctx context.Context, req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
	answer, err := w.past.Check(ctx, req)
	w.notKnown, _ = errors.AsType[*audit.UnknownAnswerError](err)
	return answer, err
}

func (w *replayedAnswerWriter) writeAnswer(a client.Answer) error {
	cause := w.notKnown
	w.notKnown = nil
	if cause == nil {
		return w.WriteAnswer(a)
	}
	w.notKnownCount++
	row := notKnownJSON{
		Line:              a.Line,
		Advice:            "not_known",
		Error:             a.Error + "; the institution that made the check can see the full answer with risknet decision show",
		Lost:              []lostListingJSON{},
		UnidentifiedCount: cause.Unidentified,
		Remaining: partialAnswerJSON{
			a.Response.Advice,
			a.Response.Listed,
			apiv1.ReasonsOf(a.Response.Reasons),
			apiv1.SettlementOf(a.Response),
		},
	}
	for _, l := range cause.Listings {
		lost := lostListingJSON{Listing: l.Listing.String(), How: string(l.Cause), Leaf: l.Leaf}
		if !l.At.IsZero() {
			lost.At = cli.TimeText(l.At.UnixMilli())
		}
		row.Lost = append(row.Lost, lost)
	}
	return w.Rows.Write(row)
}

// failedChecksError returns an error if any check failed or has an unknown answer.
func (w *replayedAnswerWriter) failedChecksError(answered int) error {
	err := w.FailedChecksError(answered)
	if w.notKnownCount == 0 {
		return err
	}
	return errors.Join(err,
		problem.Errorf("file: %s of %s decisions can no longer be reproduced; see the \"error\" field of each decision",
			cli.FormatCount(w.notKnownCount), cli.FormatCount(answered)))
}

// tokenKeys returns the secret keys that hash identifiers into tokens. It reads them from file, or
// fetches them from the auditor's node if file is empty.
func (a *auditor) tokenKeys(cmd *cobra.Command, file string) ([]serving.TokenKey, error) {
	if file != "" {
		keys, err := node.LoadTokenKeys(file)
		if _, isUnreadable := errors.AsType[*fs.PathError](err); isUnreadable {
			err = problem.Errorf("%w; specify a copy of the hub's token.keys file", err)
		}
		return keys, err
	}
	c, err := cli.Dial(cmd)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	conn, err := c.Conn(a.Profile.Endpoint)
	if err != nil {
		return nil, err
	}
	return audit.TokenKeys(cmd.Context(), apiv1.NewTokensClient(conn))
}
