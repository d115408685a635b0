package main

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// checkFlags are the fields of a payment, which are flags of the same name.
var checkFlags = []struct{ name, usage string }{
	{"amount", "in minor units of the currency: 1 yuan is 100"}, {"amount-decimal", "in the currency itself, such as 12.50"},
	{"currency", "ISO 4217, such as CNY"},
	{"mcc", "merchant category code, four digits"}, {"channel", "how the payer pays: " + strings.Join(risk.Channels.Words(), ", ")},
	{"scene", "where wallet and merchant belong: " + strings.Join(risk.Scenes.Words(), ", ")},
	{"country", "where the payment is accepted, ISO 3166 alpha-2"}, {"payer-country", "where the payer's account is held"},
	{"phase", "pre, in or post"}, {"purpose", "transaction_screening, onboarding, aml or investigation"},
	{"time", "when the payment was made (default: now, except for phase post)"}, {"transaction-id", "the payment's own number"},
}

type checkOptions struct {
	subjects   []string
	file, kind string
	table      *tableFlags
	question   client.Question
	exitCode   bool
}

func newCheckCommand() *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{Use: "check --subject KIND=VALUE …", Short: "Check a payment, or each payment of a file",
		Long: `Asks whether a payment may go on, or each payment of a file.

If an identifier cannot be read, the others are still looked up. The answer then has a
reason "input" for it, and at least the advice that the rule set declares for errors. If
no identifier can be read, that is an error.

Each row of a file must name a subject. If a column is mapped to a payee, the row must
name its payee, too; any payee.… column will do. If the payee is missing, the other
subjects of the row can stop the payment. If they do not, the row is an error.
--no-subjects allows rows without subjects and payees.`,
		Example: "  risknet check --subject ip=203.0.113.9 --subject payee.account=0102/6222 --amount 500000 --currency CNY\n" +
			"  risknet check --file payments.csv --column ip_address=ip --column payee=payee.account > answers.ndjson",
		Args: cobra.NoArgs}
	flags := cmd.Flags()
	flags.StringArrayVar(&o.subjects, "subject", nil, "subject of the payment, as `kind=value` or role.kind=value such as payee.account=…; may be repeated")
	flags.StringVar(&o.file, "file", "", "check every record of a csv or ndjson `file`; - is standard input")
	o.table = addTableFlags(cmd, listFormats)
	kind := kindFlag(cmd, "every line of the file is one value of this kind")
	for _, f := range checkFlags {
		flags.String(f.name, "", f.usage)
	}
	flags.Uint64Var(&o.question.MinSize, "min-size", 0, "answer from a ledger of at least this number of leaves")
	age := daysFlag(cmd, "max-age", 0, "older data counts as stale (default: the node's own limit)")
	flags.BoolVar(&o.question.Explain, "explain", false, "show how each rule was evaluated")
	flags.BoolVar(&o.exitCode, "exit-code", false, exitCodeHelp)
	noSubjectsFlag(cmd, &o.question)
	amountsFlag(cmd, &o.question)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o.setKind(*kind)
		o.question.MaxAge = time.Duration(*age)
		if err := cmp.Or(o.readFlags(cmd), o.table.refuseUnusedZone(o.file)); err != nil {
			return usageError{err}
		}
		return withNode(cmd, func(c *client.Client) error {
			if o.file != "" {
				defer noteLinkQuestions(cmd, c, &o)
				return checkFile(cmd, c, o)
			}
			answer, err := c.Check(cmd.Context(), &o.question)
			if err != nil {
				return err
			}
			defer noteLinkQuestions(cmd, c, &o)
			out := apiv1.AnswerOf(answer)
			if err := emit(cmd, out, func(w io.Writer) { printCheck(w, out) }); err != nil || !o.exitCode {
				return err
			}
			return exitStatusForAdvice(out.Advice, out.Enforced)
		})
	}
	return cmd
}

// setKind sets the kind of identifier that each line of a file has. Without a kind, the file has to be a
// table.
func (o *checkOptions) setKind(kind string) {
	if o.kind = kind; kind != "" {
		o.table.defaultFormat = client.FormatValues
	}
}

func noSubjectsFlag(cmd *cobra.Command, q *client.Question) {
	cmd.Flags().BoolVar(&q.NoSubjects, "no-subjects", false, "the payment has no subjects on purpose, so only rules apply to it")
}

func amountsFlag(cmd *cobra.Command, q *client.Question) {
	cmd.Flags().Func("amounts", "unit of the amounts, `yuan` or fen (default: fen, without decimals)", func(name string) (err error) {
		q.Amounts, err = client.ParseAmountUnit(name)
		return err
	})
}

// readFlags reads the payment and its subjects from the flags.
func (o *checkOptions) readFlags(cmd *cobra.Command) error {
	for _, f := range checkFlags {
		value, _ := cmd.Flags().GetString(f.name)
		if err := o.question.Set(strings.ReplaceAll(f.name, "-", "_"), value); err != nil {
			return err
		}
	}
	setField := o.question.SetLenient
	if o.file != "" { // every row would have the fault
		setField = o.question.Set
	}
	for _, text := range o.subjects {
		field, value, ok := strings.Cut(text, "=")
		if !ok || value == "" && o.file != "" {
			return bilingualUsage("主体写法有误，请按 类型=标识 填写，如 ip=203.0.113.9", "subject: is not KIND=VALUE; write for example ip=203.0.113.9")
		}
		if role, kind, hasRole := strings.Cut(field, "."); hasRole && isKind(kind) && !isRole(role) {
			return bilingualUsage("%[2]s 不是交易中的角色：请用 payer（付款方）、payee（收款方）或 other（其他方）",
				"%s: %s is not a role; use payer, payee or other", field, role)
		}
		if err := setField(field, value); err != nil {
			return err
		}
	}
	switch {
	case o.file != "":
		return nil
	case len(o.subjects) == 0 && !o.question.NoSubjects:
		return bilingualUsage("请用 --subject 类型=标识 指定要查询的主体，或用 --file 指定文件；确无主体时请加 --no-subjects", "subject: is missing; give --subject KIND=VALUE or a --file, or --no-subjects if the payment has none")
	}
	if payment := o.question.Payment; (payment.GetAmount() != 0 || payment.GetAmountDecimal() != "") && payment.GetCurrency() == "" {
		return bilingualUsage("金额缺少币种：请加 --currency，例如 --currency CNY", "currency: is missing; an amount needs one, such as --currency CNY")
	}
	return o.question.Validate()
}

func isKind(name string) bool { _, err := risk.ParseKind(name); return err == nil }
func isRole(name string) bool { _, err := risk.ParseRole(name); return err == nil }
