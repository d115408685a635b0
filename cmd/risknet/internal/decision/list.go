package decision

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// decisionFilter holds the flags of `risknet decision list`. A decision is the stored answer to a
// check.
type decisionFilter struct {
	from, since, to string
	subject         string
	request         apiv1.ListDecisionsRequest
}

func (o *decisionFilter) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.since, "since", "",
		"only decisions since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or \"2026-12-31 10:00\"")
	f.StringVar(&o.from, "from", "", "the same as --since")
	f.StringVar(&o.to, "to", "", "only decisions before this `time`; if you pass a date, that day is included")
	f.StringVar(&o.request.TransactionId, "transaction", "", "only decisions for the payment with this transaction id")
	f.StringVar(&o.request.Advice, "advice", "", "only decisions with at least this advice; from mildest to strictest: observe, step_up, limit, delay_settlement, hold_funds, deny")
	f.StringVar(&o.request.Rule, "rule", "", "only decisions in which the rule with this id matched, including in shadow mode")
	f.StringVar(&o.request.Listing, "listing", "", "only decisions that cite this listing id, such as 41.7, as a reason")
	f.StringVar(&o.subject, "subject", "",
		"only decisions about this subject, written as `kind=value` or role.kind=value, such as payee.merchant=0102/M-100")
	f.StringVar(&o.request.Phase, "phase", "",
		"only checks made in this phase: pre (before the payment), in (during it) or post (after it)")
	f.StringVar(&o.request.Outcome, "outcome", "", "only payments with this outcome: "+
		strings.Join(client.PaymentResults, ", ")+"; \"none\" finds payments without an outcome")
	f.StringVar(&o.request.After, "after", "",
		"show the next page: pass the value printed at the end of the previous page, and keep the other flags the same")
	for name, values := range map[string][]string{
		"outcome": append([]string{"none"}, client.PaymentResults...),
		"phase":   {"pre", "in", "post"},
	} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
}

func (o *decisionFilter) buildRequest(cmd *cobra.Command, c *client.Client) (*apiv1.ListDecisionsRequest, error) {
	if o.since != "" && o.from != "" {
		return nil, cli.Usagef("since: --since and --from are equivalent; use only one of them")
	}
	var err error
	if o.request.FromMs, o.request.ToMs, err = cli.ParsePastPeriod(o.from+o.since, o.to, wallclock.Now()); err != nil {
		return nil, err
	}
	if o.subject != "" {
		field, value, ok := strings.Cut(o.subject, "=")
		if !ok || value == "" {
			return nil, cli.Usagef("subject: expected KIND=VALUE, such as payee.merchant=0102/M-100")
		}
		if o.request.Subject, err = c.DecisionSubject(cmd.Context(), field, value); err != nil {
			return nil, err
		}
	}
	return &o.request, nil
}

type decisionsJSON struct {
	Decisions   []decisionJSON `json:"decisions"`
	Next        string         `json:"next"`     // cursor for --after; empty on the last page
	LeftOut     uint64         `json:"left_out"` // number of answers that a node failed to store
	Unreachable []string       `json:"unreachable"`
	KeptFrom    string         `json:"kept_from"`
	AllowedFrom string         `json:"allowed_from"` // start of retention for "allow" answers
	AdvisedFrom string         `json:"advised_from"` // start of retention for stricter answers

	SearchedFrom string `json:"searched_from,omitempty"` // earlier answers have a token key that the node lacks
	OutcomesFrom string `json:"outcomes_from,omitempty"` // earlier outcomes were deleted

	Missing []missingJSON `json:"missing,omitempty"`
}

// missingJSON is an apiv1.MissingHistory.
type missingJSON struct {
	From       string `json:"from"`
	To         string `json:"to"`
	SilentNode string `json:"silent_node,omitempty"`
}

func newMissingJSON(missing []*apiv1.MissingHistory) (out []missingJSON) {
	for _, m := range missing {
		out = append(out, missingJSON{cli.TimeText(m.FromMs), cli.TimeText(m.ToMs), m.SilentNode})
	}
	return out
}

func newDecisionListCommand() *cobra.Command {
	var o decisionFilter
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Search the decisions that your nodes have stored",
		Long: `Lists the decisions that your nodes have stored, newest first. If you pass several filters, a
decision must match all of them. If the results do not fit on one page, the output ends with an
--after value. Repeat the command with that value to get the next page.

--subject cannot find every IP address or domain. It finds an address or range only if, at the time
of the check, some listing had the same prefix length, such as /24. It finds a domain only if some
domain listed at that time had the same number of parts (example.com has two).

Nodes delete old decisions, often starting with the "allow" decisions. If your search reaches back
to deleted decisions, the output says how far back the stored decisions go.

JSON: {"decisions":[…],"next","left_out","unreachable","missing","kept_from","allowed_from",
"advised_from"}. "next" is the value for --after. With -o ndjson, it goes to standard error.`,
		Example: "  risknet decision list --since 10:00 --advice deny\n  risknet decision list --since 7d --subject payee.merchant=0102/M-100 --outcome charged_back -o json",
		Args:    cobra.NoArgs,
	}
	o.addFlags(cmd)
	limit := cmd.Flags().Uint32("limit", 50, "maximum number of decisions per page")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *limit < 1 || *limit > cli.MaxPageSize {
			return cli.Usagef("limit: must be between 1 and %s; use --after to get more results",
				cli.FormatCount(cli.MaxPageSize))
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			req, err := o.buildRequest(cmd, c)
			if err != nil {
				return err
			}
			req.Limit, req.WithRefunds = *limit, true
			var decisions []*apiv1.Decision
			lastPage := &apiv1.ListDecisionsResponse{}
			next, err := c.Decisions(cmd.Context(), req, func(page *apiv1.ListDecisionsResponse) error {
				decisions = append(decisions, page.Decisions...)
				lastPage = page
				return nil
			})
			if callErr, ok := errors.AsType[*client.CallError](err); ok && callErr.IsInvalidRequest() {
				return problem.Usage.Wrap(callErr)
			}
			if err != nil && len(decisions) == 0 {
				return err
			}
			shared.NoteMissingDecisions(cmd, lastPage, req.FromMs < lastPage.KeptFromMs)
			if req.FromMs < lastPage.OutcomesFromMs {
				cli.Note(cmd, "some payment outcomes from before %s were deleted for lack of space", cli.LocalTime(lastPage.OutcomesFromMs))
			}
			return errors.Join(emitDecisions(cmd, decisions, next, lastPage), err) // after an error, print the decisions found so far
		})
	}
	return cmd
}

func emitDecisions(cmd *cobra.Command, decisions []*apiv1.Decision, next string, lastPage *apiv1.ListDecisionsResponse) error {
	out := decisionsJSON{
		Decisions:   []decisionJSON{},
		Next:        next,
		LeftOut:     lastPage.LeftOut,
		Unreachable: append([]string{}, lastPage.Unreachable...),
		KeptFrom:    cli.TimeText(lastPage.KeptFromMs),
		AllowedFrom: cli.TimeText(lastPage.AllowedFromMs),
		AdvisedFrom: cli.TimeText(lastPage.AdvisedFromMs),

		SearchedFrom: cli.TimeText(lastPage.SearchedFromMs),
		OutcomesFrom: cli.TimeText(lastPage.OutcomesFromMs),
	}
	out.Missing = newMissingJSON(lastPage.Missing)
	for _, d := range decisions {
		out.Decisions = append(out.Decisions, newDecisionJSON(d))
	}
	if format, _ := cli.FormatOf(cmd); format == "ndjson" {
		cli.NoteNextCursor(cmd, next)
		return cli.Emit(cmd, out.Decisions, nil)
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		if len(decisions) > 0 {
			printDecisions(w, decisions)
		}
		cli.Printf(w, "%s\n", i18n.Count(len(decisions), "decision"))
		if next != "" {
			cli.Printf(w, "for the next page, add: --after %s\n", next)
		}
	})
}
