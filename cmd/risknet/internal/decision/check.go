package decision

import (
	"cmp"
	"errors"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

func NewCheckCommand() *cobra.Command {
	var o shared.CheckOptions
	cmd := &cobra.Command{
		Use:   "check --subject KIND=VALUE …",
		Short: "Check a payment, or a file of payments, against the lists and rules",
		Long: `Asks the node whether a payment may go ahead. The node looks up the payment's subjects (identifiers
such as a card, an account or an IP address), applies the rules, and returns advice, such as allow
or deny. With --file, every payment in the file is checked.

If an identifier is invalid, the others are still looked up. The response then describes the problem
in a reason called "input". The advice is at least as strict as "on_error" in the rule set. If all
identifiers are invalid, the check fails.

Each row of a file must contain at least one subject. If the file has payee columns, such as
payee.account, each row must fill at least one of them. A row without a payee is an error, unless
its other subjects already stop the payment. Use --no-subjects to accept rows without a subject or
without a payee.

Rows with a transaction id count as payments, once, and each at its own time. So they affect the
decisions on later checks. A row is history if it has a final result in the column status, or has
none and is over a day old. It then counts as what has happened to it, whatever its advice is. Any
other row counts by its advice. --history and --pending decide for the whole file. To backtest rules
without changing anything, use "risknet replay FILE".`,
		Example: "  risknet check --subject ip=203.0.113.9 --subject payee.account=0102/6222 --amount 500000 --currency CNY\n" +
			"  risknet check --file payments.csv --column ip_address=ip --column payee=payee.account > answers.ndjson",
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&o.Subjects, "subject", nil, "an identifier in the payment, as `kind=value`, such as ip=203.0.113.9; you can put a role (payer, payee or other) in front, as in payee.account=0102/6222; may be repeated")
	flags.StringArrayVar(&o.Facts, "fact", nil, "a fact for your own rules, as `name=value`, such as model_score=870; in a file, use the column facts.NAME; may be repeated")
	flags.StringVar(&o.File, "file", "", "check every payment in this CSV or NDJSON `file`; use - for standard input")
	o.Table = cli.AddTableFlags(cmd, cli.ListFormatsHelp)
	o.Table.AddCodeFlag(cmd)
	kind := cli.KindFlag(cmd, "read each line of the file as one identifier of this kind")
	for _, f := range shared.CheckFlags {
		flags.String(f.Name, "", f.Usage)
	}
	flags.BoolVar(&o.IsRefund, "refund", false, "treat the payment as a refund by the merchant, which sets the phase to post; in a file, use the column is_refund")
	flags.Uint64Var(&o.Question.MinSize, "min-size", 0, "respond only when the node's ledger has at least this many entries; to include an import in the decision, pass the ledger size that the import printed")
	maxAge := cli.DurationFlag(cmd, "max-age", 0,
		"treat the node's data as out of date if it is older than this, such as 10s; 0 uses the node's own limit")
	flags.BoolVar(&o.Question.Explain, "explain", false, "show how each rule was evaluated; at a terminal, also show risk type names, confidence and how to appeal")
	flags.BoolVar(&o.ExitCode, "exit-code", false, exitCodeHelp)
	isHistory := flags.Bool("history", false, "all rows of the file are history; an open order counts as unpaid, and a row without a result as paid")
	isPending := flags.Bool("pending", false, "all rows of the file are payments that are still to be made, which count by their advice")
	shared.AddNoSubjectsFlag(cmd, &o.Question)
	shared.AddAmountUnitFlag(cmd, &o.Question)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case *isHistory && *isPending, (*isHistory || *isPending) && o.File == "":
			return cli.Usagef("history: use either --history or --pending, and only with --file")
		case *isHistory:
			o.Rows = client.RowsAreHistory
		case *isPending:
			o.Rows = client.RowsArePending
		}
		o.SetKind(*kind)
		o.Question.MaxAge = time.Duration(*maxAge)
		if err := cmp.Or(o.ReadFlags(cmd), o.Table.RefuseUnusedZone(o.File)); err != nil {
			return problem.Usage.Wrap(err)
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			if o.File != "" {
				defer shared.PrintOnboardingQuestions(cmd, c, &o)
				return checkFile(cmd, c, o)
			}
			answer, err := c.Check(cmd.Context(), &o.Question)
			if refusal, ok := errors.AsType[*risk.Error](err); ok && refusal.Kind == risk.BadField {
				return problem.Usage.Wrap(err) // a card without a Luhn digit is not listed
			}
			if err != nil {
				return cli.RewordRefusedTime(err, "payment.time_ms", o.Question.Payment.GetTimeMs())
			}
			defer shared.PrintOnboardingQuestions(cmd, c, &o)
			out := apiv1.AnswerOf(answer)
			printText := printCheckAnswer
			if cli.IsTerminal(os.Stdout) && !o.Question.Explain {
				printText = printAdvice
			}
			if err := cli.Emit(cmd, out, func(w io.Writer) { printText(w, out, o.Question.Payment.GetCurrency()) }); err != nil || !o.ExitCode {
				return err
			}
			return shared.ExitStatusForAdvice(out.Advice, out.Enforced)
		})
	}
	return cmd
}

const exitCodeHelp = "set the exit status according to the advice: 0 allow or observe, 10 step_up, 11 limit, 12 delay_settlement, 13 hold_funds, 14 deny; with a file, the strictest advice of all rows is used"
