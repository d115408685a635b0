package surface

import (
	"context"
	"crypto/ed25519"
	"io"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func _() {
	use[func(*client.Profile, string) (*client.Client, error)](client.Dial)
	var _ client.Keyring
	use[func(string) (*client.Profile, error)](client.LoadProfile)
	use[func(context.Context, *client.Client, client.AskerConfig) (*client.Asker, error)](client.NewAsker)
	use[func(context.Context, *client.Client) (*client.Author, error)](client.NewAuthor)
	use[func(io.Reader, client.RowOptions) (*client.RowReader, error)](client.NewRowReader)
	var _ client.Outbox
}

func _(x *client.AmbiguousTypeError) {
	use[uint16](x.Code)
}

var _ = []client.AmountUnit{
	client.AmountsFen, client.AmountsYuan,
}

func _(x *client.Answer) {
	use[int](x.Line)
	use[string](x.Error)
	use[*apiv1.CheckResponse](x.Response)
}

func _(x *client.Asker) {
	use[func(context.Context, *client.Question) (*apiv1.CheckResponse, error)](x.Check)
	use[func()](x.Close)
}

func _(x *client.AskerConfig) {
	use[[]string](x.Nodes)
	use[bool](x.OtherInstitutions)
	use[int](x.MostNodes)
	use[int](x.Streams)
	use[int](x.Batch)
	use[int](x.Window)
	use[int](x.Queue)
	use[time.Duration](x.Timeout)
	use[time.Duration](x.AnswerWithin)
	use[time.Duration](x.MaxAge)
	use[client.StalePolicy](x.Stale)
	use[risk.Advice](x.NoAnswer)
	use[client.Hedge](x.Hedge)
}

func _(x *client.Author) {
	use[risk.Hash](x.Network)
	use[risk.ID](x.Reporter)
	use[[]ed25519.PrivateKey](x.Keys)
	use[client.Submitter](x.To)
	use[time.Duration](x.Lifetime)
	use[time.Duration](x.Patience)
	use[func(error)](x.Retrying)
	use[*client.Outbox](x.Outbox)
	use[func(context.Context, risk.Params, []risk.Item, []risk.Body) (*apiv1.Receipt, error)](x.Do)
	use[func(context.Context, *risk.Signed) (*apiv1.Receipt, error)](x.Send)
	use[func(risk.Params, []risk.Item, []risk.Body) (*risk.Signed, error)](x.Sign)
}

func _(x *client.Checker) {
	use[*client.Client](x.Client)
	use[client.Question](x.Template)
	use[func(client.Answer) error](x.Answer)
	use[func(int)](x.Progress)
	use[func(string)](x.Warn)
	_ = x.WarnText
	use[time.Duration](x.Patience)
	use[func(context.Context, *client.RowReader) (int, error)](x.Run)
}

func _(x *client.Client) {
	use[func()](x.Close)
	use[func(context.Context) (*client.Keyring, error)](x.Keyring)
	use[func(context.Context, *client.Importer, risk.ID) error](x.PrepareImport)
}

func _(x client.Exporter) {
	use[func(context.Context, bool, func(*apiv1.Listing) error) error](x.Export)
}

func _(x *client.Hedge) {
	use[bool](x.On)
	use[time.Duration](x.After)
	use[float64](x.Share)
}

func _(x *client.ImportResult) {
	use[int](x.Read)
	use[int](x.Accepted)
	use[int](x.Unchanged)
	use[int](x.Revised)
	use[int](x.Extended)
	use[int](x.Rejected)
	use[int](x.Ended)
	use[int](x.Lifted)
	use[*client.ShrunkError](x.PredictedShrinkage)
	use[int](x.Moved)
	use[int](x.Unmoved)
	use[int](x.Kept)
	use[int](x.KeptUnnamed)
	use[int](x.Elsewhere)
	use[int](x.Stale)
	use[*client.RiskCodeCounts](x.Unnamed)
	use[*client.RiskCodeCounts](x.AmbiguousCodes)
	use[*client.UnlistedCodes](x.Unlisted)
	use[int](x.Own)
	use[int](x.OwnKept)
	use[int64](x.OwnEndsAt)
	use[int](x.WithOtherCard)
	use[int](x.UnsupportedCards)
	use[int](x.Masked)
	use[int](x.CutNotes)
	use[int](x.Undated)
	use[string](x.Zone)
	use[uint64](x.Size)
	use[uint64](x.From)
	use[bool](x.CanUndo)
	use[int](x.Suspended)
}

func _(x *client.Importer) {
	use[client.Report](x.Template)
	use[*client.Keyring](x.Keys)
	use[client.Sender](x.To)
	use[int](x.HubKeys)
	use[int](x.InFlight)
	use[func(client.Reject) error](x.Reject)
	use[func(int)](x.Progress)
	use[func()](x.HasRead)
	use[func(string, int) func(count int)](x.Stage)
	use[func([]risk.ListingID)](x.BeforeWithdrawal)
	use[client.Exporter](x.Standing)
	use[client.Exporter](x.Past)
	use[client.ReportComparer](x.Comparer)
	use[risk.ID](x.Reporter)
	use[bool](x.Sync)
	use[bool](x.Anyway)
	use[string](x.Source)
	use[bool](x.KeepsUnnamed)
	use[bool](x.HasDefaultExpiry)
	use[bool](x.CorrectsExpiry)
	use[bool](x.Exact)
	use[bool](x.Cases)
	use[*client.OwnExceptions](x.Own)
	use[bool](x.Strict)
	use[func(*client.AmbiguousTypeError) (risk.CodeTable, error)](x.AskCodeTable)
	_ = x.Effects
	use[func(context.Context, *client.RowReader) (client.ImportResult, error)](x.Run)
}

func _(x *client.OwnExceptions) {
	use[risk.Advice](x.Advice)
	use[func(context.Context, []*apiv1.Override) (int, error)](x.To)
	use[func(risk.Kind, uint16) bool](x.IncludesVictim)
}

func _(x *client.Profile) {
	use[string](x.Endpoint)
	use[string](x.HTTP)
	use[string](x.CA)
	use[string](x.Certificate)
	use[string](x.Key)
	use[string](x.SigningKey)
	use[[]string](x.CosigningKeys)
	use[[]string](x.SealingKeys)
	use[string](x.Institution)
	use[string](x.Reporter)
	use[string](x.LogKey)
	use[string](x.Outbox)
	use[string](x.Network)
}

func _(x *client.Question) {
	use[*apiv1.Payment](x.Payment)
	use[uint64](x.MinSize)
	use[time.Duration](x.MaxAge)
	use[bool](x.Explain)
	use[bool](x.NoSubjects)
	use[bool](x.IsPast)
	use[bool](x.IsLookUp)
	use[client.AmountUnit](x.Amounts)
	use[func(string, string) error](x.Set)
	use[func(string, string) error](x.SetFact)
}

func _(x *client.Reject) {
	use[int](x.Line)
	use[string](x.Reason)
	use[string](x.Input)
	use[string](x.InChinese)
}

func _(x *client.Report) {
	use[risk.Kind](x.Kind)
	use[string](x.Value)
	use[risk.Item](x.Item)
	use[risk.ListingBody](x.Body)
	use[int64](x.Delisted)
	use[bool](x.Anybody)
	use[risk.CodeTable](x.CodeTable)
}

func _(x client.ReportComparer) {
	use[func(context.Context, *risk.Comparison) (risk.ComparisonResult, error)](x.CompareReports)
}

func _(x *client.RiskCodeCounts) {
	use[map[uint16]int](x.Records)
}

func _(x *client.RowOptions) {
	_ = x.Format
	_ = x.Columns
	use[[]string](x.Fields)
	use[map[string]string](x.Titles)
	use[func(string) int](x.Rank)
	use[string](x.Identity)
	use[risk.Kind](x.Kind)
	use[bool](x.Repeat)
	use[risk.Kind](x.Only)
	use[bool](x.Guess)
	use[*time.Location](x.Zone)
	use[bool](x.RefusesHiddenRows)
	use[string](x.Sheet)
	use[string](x.InstitutionCode)
	use[bool](x.OverridesAdvice)
	use[bool](x.OnlyRemoved)
	use[bool](x.HasFacts)
	_ = x.FindDateOrder
	use[bool](x.AreOutcomes)
	use[bool](x.UsesDateAsTime)
	use[string](x.Finding)
	_ = x.ChooseColumns
}

func _(x *client.RowReader) {
	_ = x.Columns
	use[[]string](x.Unused)
	_ = x.Outranked
	use[[]string](x.UnknownStatusValues)
	use[[]string](x.OtherSheets)
}

func _(x client.Sender) {
	use[func(context.Context, risk.Params, []risk.Item, []risk.Body) (*apiv1.Receipt, error)](x.Do)
}

func _(x *client.ShrunkError) {
	use[int](x.Held)
	use[int](x.Stood)
	use[int](x.Dropped)
	use[int](x.Waiting)
	use[bool](x.Other)
	use[bool](x.Unnamed)
	use[bool](x.HasName)
}

var _ = []client.StalePolicy{
	client.StaleTake, client.StaleAskAnother, client.StaleRefuse,
}

func _(x client.Submitter) {
	use[func(context.Context, *apiv1.SubmitRequest) (*apiv1.Receipt, error)](x.Submit)
}

func _(x *client.UnlistedCode) {
	use[risk.Kind](x.Kind)
	use[string](x.Code)
	use[bool](x.Retired)
}

func _(x *client.UnlistedCodes) {
	use[map[client.UnlistedCode]int](x.Records)
}
