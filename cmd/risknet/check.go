package main

import (
	"cmp"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// checkFlags lists the flags that describe a payment. Each flag sets the payment's field of the
// same name, with underscores in place of hyphens.
var checkFlags = []struct{ name, usage string }{
	{"amount", "amount of the payment in minor units, such as 1250 for 12.50 yuan"}, {"amount-decimal", "amount of the payment as a decimal number, such as 12.50"},
	{"currency", "currency of the payment, as an ISO 4217 code such as CNY"},
	{"mcc", "merchant category code, four digits"}, {"channel", "how the payer pays: " + strings.Join(risk.Channels.Words(), ", ")},
	{"scene", "whether the payment crosses the border (inbound is a foreign wallet at a domestic merchant, outbound is the reverse): " + strings.Join(risk.Scenes.Words(), ", ")},
	{"country", "country where the payment is accepted, as a two-letter ISO 3166 code such as CN"}, {"payer-country", "country where the payer's account is held, such as CN"},
	{"phase", "when the check is made: before (pre), during (in) or after (post) the payment"}, {"purpose", "what the answer is used for: transaction_screening, onboarding, aml or investigation"},
	{"time", "when the payment was made (default: now; there is no default with --phase post)"}, {"transaction-id", "id of the payment in your own system"},
}

// checkOptions holds the flags of "risknet check".
type checkOptions struct {
	subjects   []string // identifiers to look up, each as KIND=VALUE
	file, kind string
	table      *tableFlags
	question   client.Question // the request; with --file, a template for all rows
	exitCode   bool
}

func newCheckCommand() *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{Use: "check --subject KIND=VALUE …", Short: "Check a payment, or a file of payments, against the lists and rules",
		Long: `Asks the node whether a payment may go ahead. The node looks up the payment's subjects
(identifiers such as a card, an account or an IP address), applies the rules, and answers with
advice, such as allow or deny. With --file, every payment in the file is checked.

If an identifier is invalid, the others are still looked up. The answer then describes the problem
in a reason called "input". The advice is at least as strict as "on_error" in the rule set.
If all identifiers are invalid, the check fails.

Each row of a file must contain at least one subject. If the file has payee columns, such as
payee.account, each row must fill at least one of them. A row without a payee is an error, unless
its other subjects already stop the payment. Use --no-subjects to accept rows without a subject or
without a payee.`,
		Example: "  risknet check --subject ip=203.0.113.9 --subject payee.account=0102/6222 --amount 500000 --currency CNY\n" +
			"  risknet check --file payments.csv --column ip_address=ip --column payee=payee.account > answers.ndjson",
		Args: cobra.NoArgs}
	flags := cmd.Flags()
	flags.StringArrayVar(&o.subjects, "subject", nil, "an identifier in the payment, as `kind=value`, such as ip=203.0.113.9; you can put a role (payer, payee or other) in front, as in payee.account=0102/6222; may be repeated")
	flags.StringVar(&o.file, "file", "", "check every payment in this CSV or NDJSON `file`; use - for standard input")
	o.table = addTableFlags(cmd, listFormatsHelp)
	kind := kindFlag(cmd, "read each line of the file as one identifier of this kind")
	for _, f := range checkFlags {
		flags.String(f.name, "", f.usage)
	}
	flags.Uint64Var(&o.question.MinSize, "min-size", 0, "answer only when the node's ledger has at least this many entries; to include an import in the answer, pass the ledger size that the import printed")
	maxAge := durationFlag(cmd, "max-age", 0, "treat the node's data as out of date if it is older than this, such as 10s; 0 uses the node's own limit")
	flags.BoolVar(&o.question.Explain, "explain", false, "show how each rule was evaluated")
	flags.BoolVar(&o.exitCode, "exit-code", false, exitCodeHelp)
	addNoSubjectsFlag(cmd, &o.question)
	addAmountUnitFlag(cmd, &o.question)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o.setKind(*kind)
		o.question.MaxAge = time.Duration(*maxAge)
		if err := cmp.Or(o.readFlags(cmd), o.table.refuseUnusedZone(o.file)); err != nil {
			return problem.Usage.Wrap(err)
		}
		return withNode(cmd, func(c *client.Client) error {
			if o.file != "" {
				defer printOnboardingQuestions(cmd, c, &o)
				return checkFile(cmd, c, o)
			}
			answer, err := c.Check(cmd.Context(), &o.question)
			if refusal, ok := errors.AsType[*risk.Error](err); ok && refusal.Kind == risk.BadField {
				return problem.Usage.Wrap(err) // a card without a Luhn digit is not listed
			}
			if err != nil {
				return err
			}
			defer printOnboardingQuestions(cmd, c, &o)
			out := apiv1.AnswerOf(answer)
			if err := emit(cmd, out, func(w io.Writer) { printCheckAnswer(w, out) }); err != nil || !o.exitCode {
				return err
			}
			return exitStatusForAdvice(out.Advice, out.Enforced)
		})
	}
	return cmd
}

// setKind applies --kind. With a kind, each line of the file is by default one identifier of that
// kind. If kind is empty, the file must be a table.
func (o *checkOptions) setKind(kind string) {
	if o.kind = kind; kind != "" {
		o.table.defaultFormat = client.FormatValues
	}
}

func addNoSubjectsFlag(cmd *cobra.Command, q *client.Question) {
	cmd.Flags().BoolVar(&q.NoSubjects, "no-subjects", false, "accept a payment without identifiers, and check it against the rules only")
}

func addAmountUnitFlag(cmd *cobra.Command, q *client.Question) {
	cmd.Flags().Func("amounts", "unit of the amounts: `yuan` or fen (default: fen, and amounts with decimals are rejected)", func(name string) (err error) {
		q.Amounts, err = client.ParseAmountUnit(name)
		return err
	})
}

// readFlags fills o.question with the payment's fields and identifiers from the flags.
func (o *checkOptions) readFlags(cmd *cobra.Command) error {
	for _, f := range checkFlags {
		value, _ := cmd.Flags().GetString(f.name)
		if err := o.question.Set(strings.ReplaceAll(f.name, "-", "_"), value); err != nil {
			return err
		}
	}
	// A single check accepts an invalid identifier, and the answer reports the problem. With --file,
	// the identifier would be added to every row, so it is rejected here.
	setField := o.question.SetLenient
	if o.file != "" {
		setField = o.question.Set
	}
	for _, text := range o.subjects {
		field, value, ok := strings.Cut(text, "=")
		if !ok || value == "" && o.file != "" {
			return usagef("subject: expected KIND=VALUE, such as ip=203.0.113.9")
		}
		if role, kind, hasRole := strings.Cut(field, "."); hasRole && isKind(kind) && !isRole(role) {
			return usagef("%s: %s is not a role; use payer, payee or other", field, role)
		}
		if err := setField(field, value); err != nil {
			return err
		}
	}
	switch {
	case o.file != "":
		return nil
	case len(o.subjects) == 0 && !o.question.NoSubjects:
		return usagef("subject: is missing; use --subject KIND=VALUE or --file, or add --no-subjects if the payment has no identifiers")
	}
	if payment := o.question.Payment; (payment.GetAmount() != 0 || payment.GetAmountDecimal() != "") && payment.GetCurrency() == "" {
		return usagef("currency: an amount requires a currency, such as --currency CNY")
	}
	return o.question.Validate()
}

func isKind(name string) bool { _, err := risk.ParseKind(name); return err == nil }
func isRole(name string) bool { _, err := risk.ParseRole(name); return err == nil }
