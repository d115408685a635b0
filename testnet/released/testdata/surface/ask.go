package surface

import (
	"context"
	"time"

	"github.com/risknet/risknet/ask"
)

func _() {
	use[error](ask.ErrClosed)
	use[error](ask.ErrNoAnswer)
	use[func(ask.Config) (*ask.Client, error)](ask.New)
	use[func(string) (*ask.Client, error)](ask.Open)
	use[func(string, string) ask.Subject](ask.Payee)
	use[func(string, string) ask.Subject](ask.Payer)
}

var _ = []ask.Advice{
	ask.Allow, ask.Observe, ask.StepUp, ask.Limit, ask.DelaySettlement,
	ask.HoldFunds, ask.Deny, ask.OwnSystemDecides,
}

func _(x *ask.Answer) {
	use[ask.Advice](x.Advice)
	use[*int64](x.LimitAmount)
	use[ask.Advice](x.Settlement)
	use[int64](x.SettlementUntilMillis)
	use[string](x.PayerWarning)
	use[string](x.PayerWarningZH)
	use[bool](x.AdvisoryOnly)
	use[bool](x.Stale)
	use[string](x.ResponseCode)
	use[string](x.DecisionID)
	use[uint64](x.LedgerSize)
	use[bool](x.Listed)
	use[[]ask.Reason](x.Reasons)
	use[string](x.OwnRules)
	use[ask.Advice](x.NetworkAdvice)
	use[[]string](x.BrakedRules)
	use[[]string](x.Shadow)
	use[func() bool](x.Authorize)
	use[func() bool](x.OwnControlsOld)
}

func _(x *ask.Appeal) {
	use[string](x.Steps)
	use[string](x.Papers)
	use[string](x.Contact)
	use[int](x.Days)
	use[string](x.StepsZH)
	use[string](x.PapersZH)
	use[string](x.ContactZH)
}

func _(x *ask.Client) {
	use[func(context.Context, string, any, any) error](x.Call)
	use[func(context.Context, ask.Payment) (ask.Answer, error)](x.Check)
	use[func()](x.Close)
	use[func(context.Context, ask.Payment) ask.Result](x.Decide)
	use[func() []string](x.Nodes)
	use[func(context.Context, ask.Payment, ask.Result, bool) error](x.RecordIdentityCheck)
}

func _(x *ask.Config) {
	use[[]string](x.Nodes)
	use[string](x.CA)
	use[string](x.Certificate)
	use[string](x.Key)
	use[string](x.Institution)
	use[string](x.Host)
	use[ask.Mode](x.Mode)
	use[time.Duration](x.Deadline)
	use[ask.Advice](x.OnNoAnswer)
	use[func(ask.Payment, ask.Result)](x.OnResult)
}

func _(x *ask.Duties) {
	use[bool](x.Deny)
	use[bool](x.Verify)
	use[*int64](x.MaxAmount)
	use[ask.Advice](x.Settlement)
}

var _ = []ask.Mode{
	ask.Shadow, ask.Enforce,
}

func _(x *ask.Payment) {
	use[string](x.TransactionID)
	use[time.Time](x.Time)
	use[int64](x.Amount)
	use[string](x.AmountDecimal)
	use[string](x.Currency)
	use[string](x.MCC)
	use[string](x.Channel)
	use[string](x.Scene)
	use[string](x.Country)
	use[string](x.PayerCountry)
	use[string](x.Phase)
	use[string](x.Purpose)
	use[bool](x.Refund)
	use[[]ask.Subject](x.Subjects)
	use[bool](x.NoSubjects)
	use[map[string]any](x.Facts)
	use[string](x.Traceparent)
}

func _(x *ask.Reason) {
	use[string](x.Rule)
	use[string](x.Listing)
	use[int](x.Code)
	use[int](x.Level)
	use[ask.Advice](x.Advice)
	use[string](x.Text)
	use[string](x.TextZH)
	use[*int64](x.LimitAmount)
	use[string](x.PublicText)
	use[string](x.PublicTextZH)
	use[int](x.Subject)
	use[*ask.Appeal](x.Appeal)
}

func _(x *ask.Result) {
	use[ask.Advice](x.Action)
	use[ask.Advice](x.Advice)
	use[ask.Advice](x.Settlement)
	use[ask.Status](x.Status)
	use[ask.Answer](x.Answer)
	use[error](x.Err)
	use[func(int64) ask.Duties](x.Duties)
}

var _ = []ask.Status{
	ask.Answered, ask.NoAnswer, ask.Refused, ask.Queued, ask.Dropped,
}

func _(x *ask.Subject) {
	use[string](x.Kind)
	use[string](x.Role)
	use[string](x.Value)
	use[func() string](x.GoString)
	use[func() string](x.String)
}
