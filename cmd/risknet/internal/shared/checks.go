package shared

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// CheckFlags lists the flags that describe a payment. Each flag sets the payment's field of the
// same name, with underscores in place of hyphens.
var CheckFlags = []struct{ Name, Usage string }{
	{"amount", "amount of the payment in minor units, such as 1250 for 12.50 yuan"},
	{"amount-decimal", "amount of the payment as a decimal number, such as 12.50"},
	{"currency", "currency of the payment, as an ISO 4217 code such as CNY"},
	{"mcc", "merchant category code, four digits"},
	{"channel", "how the payer pays: " + strings.Join(risk.Channels.Words(), ", ")},
	{
		"scene",
		"whether the payment crosses the border (inbound is a foreign wallet at a domestic merchant, outbound is the reverse): " +
			strings.Join(risk.Scenes.Words(), ", "),
	},
	{"country", "country where the payment is accepted, as a two-letter ISO 3166 code such as CN"},
	{"payer-country", "country where the payer's account is held, such as CN"},
	{"phase", "when the check is made: before (pre), during (in) or after (post) the payment"},
	{"purpose", "what the decision is used for: transaction_screening, onboarding, aml or investigation"},
	{"time", "when the payment was made (default: now; there is no default with --phase post)"},
	{"transaction-id", "id of the payment in your own system"},
}

// CheckOptions holds the flags of "risknet check".
type CheckOptions struct {
	Subjects   []string // identifiers to look up, each as KIND=VALUE
	Facts      []string // own facts, each as NAME=VALUE
	File, kind string
	Table      *cli.TableFlags
	Question   client.Question // the request; with --file, a template for all rows
	ExitCode   bool
	IsRefund   bool
	Rows       client.RowsAre
}

// SetKind applies --kind. With a kind, each line of the file is by default one identifier of that
// kind. If kind is empty, the file must be a table.
func (o *CheckOptions) SetKind(kind string) {
	o.kind = kind
	if kind != "" {
		o.Table.DefaultFormat = client.FormatValues
	}
}

func AddNoSubjectsFlag(cmd *cobra.Command, q *client.Question) {
	cmd.Flags().BoolVar(&q.NoSubjects, "no-subjects", false,
		"accept a payment without identifiers, and check it against the rules only")
}

func AddAmountUnitFlag(cmd *cobra.Command, q *client.Question) {
	cmd.Flags().Func("amounts", "unit of the amounts: `yuan` or fen (default: as the header says, or whole fen under the header amount)", func(name string) (err error) {
		q.Amounts, err = client.ParseAmountUnit(name)
		return err
	})
}

// ReadFlags fills o.question with the payment's fields and identifiers from the flags.
func (o *CheckOptions) ReadFlags(cmd *cobra.Command) error {
	for _, f := range CheckFlags {
		value, _ := cmd.Flags().GetString(f.Name)
		if err := o.Question.Set(strings.ReplaceAll(f.Name, "-", "_"), value); err != nil {
			return err
		}
	}
	if o.IsRefund {
		if err := o.Question.Set("is_refund", "true"); err != nil {
			return err
		}
	}
	for _, text := range o.Facts {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return cli.Usagef("fact: expected NAME=VALUE, such as model_score=870")
		}
		if err := o.Question.SetFact(strings.TrimPrefix(name, risk.FactPrefix), value); err != nil {
			return err
		}
	}
	// A single check accepts an invalid identifier, and the answer reports the problem. With --file,
	// the identifier would be added to every row, so it is rejected here.
	setField := o.Question.SetLenient
	if o.File != "" {
		setField = o.Question.Set
	}
	for _, text := range o.Subjects {
		field, value, ok := strings.Cut(text, "=")
		if !ok || value == "" && o.File != "" {
			return cli.Usagef("subject: expected KIND=VALUE, such as ip=203.0.113.9")
		}
		if role, kind, hasRole := strings.Cut(field, "."); hasRole && IsKind(kind) && !IsRole(role) {
			return cli.Usagef("%s: %s is not a role; use payer, payee or other", field, role)
		}
		if err := setField(field, value); err != nil {
			return err
		}
	}
	switch {
	case o.File != "":
		return nil
	case len(o.Subjects) == 0 && !o.Question.NoSubjects:
		return cli.Usagef("subject: required; use --subject KIND=VALUE or --file, or add --no-subjects if the payment has no identifiers")
	}
	payment := o.Question.Payment
	if (payment.GetAmount() != 0 || payment.GetAmountDecimal() != "") && payment.GetCurrency() == "" {
		return cli.Usagef("currency: an amount requires a currency, such as --currency CNY")
	}
	return o.Question.Validate()
}

func IsKind(name string) bool {
	_, err := risk.ParseKind(name)
	return err == nil
}
func IsRole(name string) bool {
	_, err := risk.ParseRole(name)
	return err == nil
}

type answerJSON struct {
	Line     int                  `json:"line"`
	Advice   string               `json:"advice"`
	Listed   bool                 `json:"listed"`
	Reasons  []apiv1.AnswerReason `json:"reasons"`
	Enforced *bool                `json:"enforced,omitempty"` // false while the institution is not live
	// OtherInstitution is the institution of the node that answered, if it is not the caller's own.
	OtherInstitution string `json:"other_institution,omitempty"`
	DecisionID       string `json:"decision_id,omitempty"`
	ResponseCode     string `json:"response_code,omitempty"`
	// BrakedRules lists the rules that the node reverted to an earlier version.
	BrakedRules []string `json:"braked_rules,omitempty"`
	apiv1.AnswerSettlement
	apiv1.AnswerAdditions
}

type FailedCheckJSON struct {
	Line  int    `json:"line"`
	Error string `json:"error"`
}

// OpenRows returns a reader for a file of checks.
func (o *CheckOptions) OpenRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	options.Identity = o.kind
	if IsOnePerLine(options.Format) {
		if _, err := cli.ParseKind(o.kind); err != nil {
			return nil, err
		}
	}
	return client.NewRowReader(in, client.WithResultFields(client.PaymentRowOptions(options)))
}

// RefuseUnclearAmounts scans a file before any check is sent, and returns an error if the unit of its
// amounts is ambiguous. It does nothing for a pipe, which cannot be read twice.
func (o *CheckOptions) RefuseUnclearAmounts(file io.Reader) error {
	return o.Scan(file, (&client.Checker{Template: o.Question}).ValidateAmountUnit)
}

// Scan lets a function read a file's rows, and rewinds it. It does nothing for a pipe.
func (o *CheckOptions) Scan(file io.Reader, read func(*client.RowReader) error) error {
	seeker, ok := file.(io.Seeker)
	if !ok {
		return nil
	}
	if _, err := seeker.Seek(0, io.SeekCurrent); err != nil {
		return nil // a pipe
	}
	lines, err := o.Table.OpenQuietly(file, o.OpenRows)
	if err != nil {
		return err
	}
	if err := read(lines); err != nil {
		return err
	}
	_, err = seeker.Seek(0, io.SeekStart)
	return err
}

// AnswerWriter prints answers, and counts the rows that could not be checked.
type AnswerWriter struct {
	Rows        *cli.RowWriter
	failedCount int
	Status      error // exit status for the strictest advice so far
}

func (w *AnswerWriter) WriteAnswer(a client.Answer) error {
	if a.Error != "" {
		w.failedCount++
		return w.Rows.Write(FailedCheckJSON{a.Line, a.Error})
	}
	w.Status = stricterStatus(w.Status, ExitStatusForAdvice(a.Response.Advice, a.Response.Enforced()))
	return w.Rows.Write(answerJSON{
		a.Line,
		a.Response.Advice,
		a.Response.Listed,
		apiv1.ReasonsOf(a.Response.Reasons),
		a.Response.Enforced(),
		a.Response.OtherInstitution.GetName(),
		a.Response.DecisionId,
		a.Response.ResponseCode,
		a.Response.BrakedRules,
		apiv1.SettlementOf(a.Response),
		apiv1.AdditionsOf(a.Response),
	})
}

func (w *AnswerWriter) FailedChecksError(answered int) error {
	if w.failedCount > 0 {
		return problem.Errorf("file: %s of %s rows could not be checked; see the \"error\" field of each response",
			cli.FormatCount(w.failedCount), cli.FormatCount(answered))
	}
	return nil
}
