package main

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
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
	f.StringVar(&o.since, "since", "", "from this `time` on: 10:00, 2h for two hours ago, 2026-12-31 or 2026-12-31 10:00")
	f.StringVar(&o.from, "from", "", "the same as --since")
	f.StringVar(&o.to, "to", "", "only before this `time`; a date includes that whole day")
	f.StringVar(&o.request.TransactionId, "transaction", "", "about the payment with this transaction id")
	f.StringVar(&o.request.Advice, "advice", "", "with this advice or a stricter one: observe, step_up, limit, delay_settlement, hold_funds or deny")
	f.StringVar(&o.request.Rule, "rule", "", "for which this rule was a reason")
	f.StringVar(&o.request.Listing, "listing", "", "for which this listing was a reason")
	f.StringVar(&o.subject, "subject", "", "about `kind=value`, or role.kind=value such as payee.merchant=…")
	f.StringVar(&o.request.Phase, "phase", "", "checked in this phase: pre, in or post")
	f.StringVar(&o.request.Outcome, "outcome", "", "with this outcome: "+strings.Join(client.PaymentResults, ", ")+"; or none")
	f.StringVar(&o.request.After, "after", "", "continue after a page, with the cursor at its end; repeat the other flags")
	for name, values := range map[string][]string{"outcome": append([]string{"none"}, client.PaymentResults...), "phase": {"pre", "in", "post"}} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
}

func (o *decisionFilter) buildRequest(cmd *cobra.Command, c *client.Client) (*apiv1.ListDecisionsRequest, error) {
	if o.since != "" && o.from != "" {
		return nil, bilingualUsage("--since 与 --from 含义相同，请只保留一个", "since: means the same as --from; give only one of them")
	}
	var err error
	if o.request.FromMs, o.request.ToMs, err = parsePastPeriod(o.from+o.since, o.to, wallclock.Now()); err != nil {
		return nil, err
	}
	if o.subject != "" {
		field, value, ok := strings.Cut(o.subject, "=")
		if !ok || value == "" {
			return nil, bilingualUsage("主体写法有误，请按 类型=标识 填写，如 payee.merchant=0102/M-100", "subject: is not KIND=VALUE; write for example payee.merchant=0102/M-100")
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
}

func newDecisionListCommand() *cobra.Command {
	var o decisionFilter
	cmd := &cobra.Command{Use: "list", Short: "Find answers by time, payment, advice, reason, subject and outcome",
		Long: `Finds answers of your nodes, the newest first. An answer must match all flags. If there are
more answers, a page ends with a cursor: run the same command with --after and this cursor.

--subject finds an ip only if the network had a listing with the same prefix length when the payment
was checked. Likewise, a domain needs a listing with the same number of labels.

If older answers were removed, the output says since when answers are kept. Answers with
allow are the most frequent, and are often removed earlier than the others.

JSON: {"decisions":[…],"next","left_out","unreachable","kept_from","allowed_from",
"advised_from"}. With -o ndjson the cursor is on stderr.`,
		Example: "  risknet decision list --since 10:00 --advice deny\n  risknet decision list --since 7d --subject payee.merchant=0102/M-100 --outcome charged_back -o json", Args: cobra.NoArgs}
	o.addFlags(cmd)
	limit := cmd.Flags().Uint32("limit", 50, "number of answers on a page")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *limit < 1 || *limit > maxPageSize {
			return bilingualUsage("--limit 须为 1 至 %s；如需更多，请用 --after 继续", "limit: must be 1 to %s; use --after for more", formatCount(maxPageSize))
		}
		return withNode(cmd, func(c *client.Client) error {
			req, err := o.buildRequest(cmd, c)
			if err != nil {
				return err
			}
			req.Limit = *limit
			var decisions []*apiv1.Decision
			lastPage := &apiv1.ListDecisionsResponse{}
			next, err := c.Decisions(cmd.Context(), req, func(page *apiv1.ListDecisionsResponse) error {
				decisions, lastPage = append(decisions, page.Decisions...), page
				return nil
			})
			if callErr, ok := errors.AsType[*client.CallError](err); ok && callErr.IsInvalidRequest() {
				return usageError{callErr}
			}
			if err != nil && len(decisions) == 0 {
				return err
			}
			noteGaps(cmd, lastPage, req.FromMs < lastPage.KeptFromMs)
			return errors.Join(emitDecisions(cmd, decisions, next, lastPage), err) // after an error, print the decisions found so far
		})
	}
	return cmd
}

func emitDecisions(cmd *cobra.Command, decisions []*apiv1.Decision, next string, lastPage *apiv1.ListDecisionsResponse) error {
	out := decisionsJSON{Decisions: []decisionJSON{}, Next: next, LeftOut: lastPage.LeftOut, Unreachable: append([]string{}, lastPage.Unreachable...), KeptFrom: timeText(lastPage.KeptFromMs),
		AllowedFrom: timeText(lastPage.AllowedFromMs), AdvisedFrom: timeText(lastPage.AdvisedFromMs)}
	for _, d := range decisions {
		out.Decisions = append(out.Decisions, newDecisionJSON(d))
	}
	if format, _ := formatOf(cmd); format == "ndjson" {
		noteNextCursor(cmd, next)
		return emit(cmd, out.Decisions, nil)
	}
	return emit(cmd, out, func(w io.Writer) {
		if len(decisions) > 0 {
			printDecisions(w, decisions)
		}
		fmt.Fprintln(w, inLocale(countText(len(decisions), "answer"), formatCount(len(decisions))+" 条决策"))
		if next != "" {
			fmt.Fprintln(w, inLocale("for the next page add: ", "查看下一页请加：")+"--after "+next)
		}
	})
}
