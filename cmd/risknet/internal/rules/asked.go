package rules

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// hubQuestionJSON is a query from the hub (the network's administrator) about this institution's
// payments, with the answer that the institution's nodes gave.
type hubQuestionJSON struct {
	At         string                `json:"at"`
	Key        string                `json:"key"` // id of the hub key that signed the query
	Node       string                `json:"node"`
	AnsweredBy string                `json:"answered_by"`
	From       string                `json:"from"`
	To         string                `json:"to"`
	Hash       string                `json:"hash,omitempty"` // hash of the rule set or policy under trial
	Source     string                `json:"source,omitempty"`
	Policy     *client.PolicyText    `json:"policy,omitempty"`
	Trial      *trialJSON            `json:"trial,omitempty"` // answer to a trial of a rule set or policy
	Hits       *ruleMatchesJSON      `json:"hits,omitempty"`
	Refusals   []shared.RefusalsJSON `json:"refusals,omitempty"` // answer to the hub's daily query about refused payments
}

func newRulesAskedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "asked",
		Short: "Show the hub's queries about your payments, and your nodes' responses",
		Long: `Shows the queries that the hub has run on your payments, and your nodes' responses. The hub sends a
query to all members when it runs "risknet rules try", "risknet policy try" or "risknet rules hits".
Your nodes respond only with counts.

If the hub ran a trial of a rule set, the table shows the rules that were new or changed. Use -o
json to see the whole rule set or policy.

JSON: [{"at","key","node","answered_by","from","to","hash","source","policy","trial","hits","refusals"}].
  key                     the id of the hub's key that signed the query
  source, policy          the rule set or the policy that the hub tried out
  trial, hits, refusals   the answer that the hub received`,
		Example: "  risknet rules asked\n  risknet rules asked --limit 1 -o json",
		Args:    cobra.NoArgs,
	}
	limit := cmd.Flags().Uint32("limit", 20, "number of queries to show, newest first, at most 100")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *limit < 1 || *limit > 100 {
			return cli.Usagef("limit: must be 1 to 100")
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			result, err := c.HubQuestions(cmd.Context(), *limit)
			if err != nil {
				return err
			}
			if len(result.Unreachable) > 0 {
				cli.Note(cmd, "%s cannot be reached, so the queries recorded there are not shown",
					strings.Join(result.Unreachable, ", "))
			}
			out := []hubQuestionJSON{}
			rows := []table.Row{}
			cache := ruleSetCache{cmd: cmd, c: c}
			for _, q := range result.Questions {
				question := newHubQuestionJSON(q)
				out = append(out, question)
				rows = append(rows, table.Row{
					cli.LocalTime(q.AtMs),
					question.Key,
					question.questionText(&cache),
					question.answerText(),
				})
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				if len(rows) == 0 {
					fmt.Fprintln(w, noQuestionsText(cmd, c))
					return
				}
				cli.PrintTable(w, cli.Columns("time", "hub key", "question", "answer"), rows)
			})
		})
	}
	return cmd
}

func newHubQuestionJSON(q *apiv1.AskedQuestion) hubQuestionJSON {
	out := hubQuestionJSON{
		At:         cli.TimeText(q.AtMs),
		Key:        q.Key,
		Node:       q.Node,
		AnsweredBy: q.AnsweredBy,
		From:       cli.TimeText(q.FromMs),
		To:         cli.TimeText(q.ToMs),
		Source:     string(q.Source),
	}
	if len(q.Hash) > 0 {
		out.Hash = fmt.Sprintf("%x", q.Hash)
	}
	if policy, err := risk.DecodePolicy(q.Policy); err == nil && len(q.Policy) > 0 {
		out.Policy = new(client.WritePolicy(policy))
	}
	if trial := q.Answer.GetTrial(); trial != nil {
		out.Trial = newTrialJSON(trial)
	}
	if hits := q.Answer.GetHits(); hits != nil {
		out.Hits = newRuleMatchesJSON(hits)
	}
	if refusals := q.Answer.GetRefusals(); refusals != nil {
		out.Refusals = shared.NewRefusalsList(refusals.Refusals)
	}
	return out
}

// noQuestionsText returns the text to print if there are no queries to list. If the user works at
// the hub, the text explains that only members receive queries.
func noQuestionsText(cmd *cobra.Command, c *client.Client) string {
	if network, err := c.Network(cmd.Context()); err == nil && network.Hub != "" && c.Profile().Reporter == network.Hub {
		return cli.Tr("only members receive the hub's queries; to see them, a member must run this command with its own profile")
	}
	return cli.Tr("the hub has sent no queries")
}

// questionText describes the query. For a trial of a rule set, it also lists the rules that were
// new at the time.
func (q *hubQuestionJSON) questionText(cache *ruleSetCache) string {
	if q.Trial == nil {
		if q.Refusals != nil {
			return cli.Tr("daily query for the outcomes of stopped payments")
		}
		return cli.Tr("how often rules matched, since %s", q.From)
	}
	if q.Policy != nil {
		return cli.Tr("trial of policy version %d on payments since %s", q.Policy.Version, q.From)
	}
	set, err := rules.Parse([]byte(q.Source))
	if err != nil {
		return cli.Tr("trial of %s on payments since %s", q.Hash[:12], q.From)
	}
	text := cli.Tr("trial of %s (%s) on payments since %s",
		textform.OneLine(strconv.Quote(set.Name)), i18n.Count(len(set.Rules), "rule"), q.From)
	if oldSet := cache.get(q.Trial.InForce); oldSet != nil {
		text += describeAddedOrChangedRules(oldSet, set)
	}
	return text
}

const (
	// maxNewRules limits how many new rules are printed per query.
	maxNewRules = 5
	// maxConditionLength limits how many characters of a rule's condition are printed.
	maxConditionLength = 100
)

func describeAddedOrChangedRules(oldSet, set *rules.Set) (text string) {
	count := 0
	for _, r := range set.Rules {
		index := slices.IndexFunc(oldSet.Rules, func(o *rules.Rule) bool { return o.ID == r.ID })
		if index >= 0 && oldSet.Rules[index].When == r.When && oldSet.Rules[index].Advice == r.Advice {
			continue
		}
		count++
		if count > maxNewRules {
			continue
		}
		condition := []rune(textform.OneLine(r.When))
		if len(condition) > maxConditionLength {
			condition = append(condition[:maxConditionLength], '…')
		}
		text = cli.Tr("%s\n  %s: %s when\n    %s", text, r.ID, ruleAdviceText(r.Advice.String()), string(condition))
	}
	if count > maxNewRules {
		text = cli.Tr("%s\n  and %d more", text, count-maxNewRules)
	}
	return text
}

// ruleSetCache caches parsed rule sets by version.
type ruleSetCache struct {
	cmd  *cobra.Command
	c    *client.Client
	sets map[uint32]*rules.Set
}

// get returns a rule set, or nil if it cannot be read.
func (s *ruleSetCache) get(version uint32) *rules.Set {
	if set, ok := s.sets[version]; ok || version == 0 {
		return set
	}
	if s.sets == nil {
		s.sets = map[uint32]*rules.Set{}
	}
	s.sets[version] = nil
	if source, err := s.c.RuleSource(s.cmd.Context(), version); err == nil {
		s.sets[version], _ = rules.Parse(source)
	}
	return s.sets[version]
}

func (q *hubQuestionJSON) answerText() string {
	if q.Trial != nil {
		return cli.Tr("%s", explain.NewlyStopped(q.Trial.result))
	}
	if q.Hits == nil {
		if q.Refusals != nil {
			return shared.RefusalsAnswerText(q.Refusals)
		}
		return ""
	}
	return cli.Tr("%s payments, and counts for %s", q.Hits.Payments, i18n.Count(len(q.Hits.Rules), "rule"))
}
