package client

import (
	"context"
	"crypto/ed25519"
	"io"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [PreparedAct].
type Answering = PreparedAct

// Deprecated: Use [CloseDayResult].
type Closing = CloseDayResult

// Deprecated: Use [PreparedComplaint].
type Complaining = PreparedComplaint

// Deprecated: Use [StoredDraft].
type KeptDraft = StoredDraft

// Deprecated: Use [DraftStore].
type KeptDrafts = DraftStore

// Deprecated: Use [LifetimeError].
type LifeError = LifetimeError

// Deprecated: Use [IdentifiersByToken].
type Named = IdentifiersByToken

// Deprecated: Use [ProtectionSubject].
type Protectee = ProtectionSubject

// Deprecated: Use [DecryptedStep].
type Said = DecryptedStep

// Deprecated: Use [SettlementReader].
type Settled = SettlementReader

// Deprecated: Use [UnreadableLinesError].
type UnreadError = UnreadableLinesError

// Deprecated: Use [ComplaintContent].
type Words = ComplaintContent

// Deprecated: Use [AmountUnit].
type Amounts = AmountUnit

// Deprecated: Use [ForwardedAct].
type AnswerToSend = ForwardedAct

// Deprecated: Use [AddedToDraftError].
type DraftedError = AddedToDraftError

// Deprecated: Use [ClosedDaySource].
type MonthNode = ClosedDaySource

// Deprecated: Use [NamedCommitmentOpening].
type NamedOpening = NamedCommitmentOpening

// Deprecated: Use [CommitmentOpening].
type Opening = CommitmentOpening

// Deprecated: Use [DocumentInfo].
type Paper = DocumentInfo

// Deprecated: Use [ForwardedRequestSource].
type PassedNode = ForwardedRequestSource

// Deprecated: Use [ForwardedRequest].
type PassedRequest = ForwardedRequest

// Deprecated: Use [RiskCodeCounts].
type UnnamedCodes = RiskCodeCounts

// Deprecated: Use [ErrNoticeForbidden].
var ErrNoNotice = ErrNoticeForbidden

// Deprecated: Use [FindAcquirer].
func AcquirerNamed(directory *risk.InstitutionCodes, name string) (string, error) {
	return FindAcquirer(directory, name)
}

// Deprecated: Use [AllowedActs].
func ActsOn(c *apiv1.Complaint, institution, hub string, canAnswer bool) (acts []risk.ComplaintAct) {
	return AllowedActs(c, institution, hub, canAnswer)
}

// Deprecated: Use [DecryptDays].
func Days(profile *Profile, closedDays []*apiv1.ClosedDay) (days []figures.Day, unreadable []figures.Remark, err error) {
	return DecryptDays(profile, closedDays)
}

// Deprecated: Use [SendFinding].
func Found(ctx context.Context, to Sender, result risk.FindingResult, on ...risk.ListingID) (*apiv1.Receipt, error) {
	return SendFinding(ctx, to, result, on...)
}

// Deprecated: Use [IsKeyInUse].
func InUse(key *apiv1.AuthorKey, now time.Time) bool { return IsKeyInUse(key, now) }

// Deprecated: Use [MaskRequestText].
func KeptWords(words, reference string) (string, string) { return MaskRequestText(words, reference) }

// Deprecated: Use [RiskStatistics].
func KnownOf(ctx context.Context, node RiskNode, month string) ([]figures.RiskStatistic, error) {
	return RiskStatistics(ctx, node, month)
}

// Deprecated: Use [ContributingListings].
func ListingsBehind(d *apiv1.Decision) (ids []risk.ListingID, err error) {
	return ContributingListings(d)
}

// Deprecated: Use [BuildMonthReport].
func MonthOf(ctx context.Context, node ClosedDaySource, month string, now time.Time) (*figures.Month, error) {
	return BuildMonthReport(ctx, node, month, now)
}

// Deprecated: Use [InstitutionName].
func NameOf(openings []NamedCommitmentOpening, institution *apiv1.Institution) string {
	return InstitutionName(openings, institution)
}

// Deprecated: Use [ExplainEmptyMonth].
func NothingClosed(report *figures.Month) error { return ExplainEmptyMonth(report) }

// Deprecated: Use [DisclosableListings].
func OpenListings(d *apiv1.Decision) (ids []risk.ListingID, err error) { return DisclosableListings(d) }

// Deprecated: Use [HandleForwardedRequests].
func OpenPassed(ctx context.Context, node ForwardedRequestSource, handle func(*ForwardedRequest) error) (waiting int, err error) {
	return HandleForwardedRequests(ctx, node, handle)
}

// Deprecated: Use [ParseCommitmentOpenings].
func OpeningsIn(comment string) (list []NamedCommitmentOpening, rest string) {
	return ParseCommitmentOpenings(comment)
}

// Deprecated: Use [NewDocumentInfo].
func PaperOf(name string, content io.Reader, holder string) (DocumentInfo, error) {
	return NewDocumentInfo(name, content, holder)
}

// Deprecated: Use [RefusePersonalOrderNumber].
func PersonalOrder(order string) error { return RefusePersonalOrderNumber(order) }

// Deprecated: Use [NewComplaintRequest].
func RequestOf(network risk.Hash, from string, list []PreparedComplaint) *ComplaintRequest {
	return NewComplaintRequest(network, from, list)
}

// Deprecated: Use [CloseEntry].
func SettleEntry(ctx context.Context, handler EntryHandler, request *apiv1.HandleEntryRequest, measure risk.Advice) (*apiv1.InboxEntry, error) {
	return CloseEntry(ctx, handler, request, measure)
}

// Deprecated: Use [SendFeedback].
func Tell(ctx context.Context, to Sender, action risk.Advice, on ...risk.ListingID) (*apiv1.Receipt, error) {
	return SendFeedback(ctx, to, action, on...)
}

// Deprecated: Use [IsSharedEntry].
func TellsOthers(entry *apiv1.InboxEntry) bool { return IsSharedEntry(entry) }

// Deprecated: Use [ValidateTitleCurrency].
func TitleFits(title, currency string) error { return ValidateTitleCurrency(title, currency) }

// Deprecated: Use [RefuseInspectionFile].
func AreInspections(unusedTitles []string) error { return RefuseInspectionFile(unusedTitles) }

// Deprecated: Use [PublicKeyFromPEMFile].
func LoadEitherKey(path string) (risk.PublicKey, error) { return PublicKeyFromPEMFile(path) }

// Deprecated: Use [NewComplaintReceipt].
func NewReceipt() (receipt string, id risk.ID) { return NewComplaintReceipt() }

// Deprecated: Use [ParseAmountUnit].
func ParseAmounts(name string) (AmountUnit, error) { return ParseAmountUnit(name) }

// Deprecated: Use [PaymentRowOptions].
func QuestionRows(o RowOptions) RowOptions { return PaymentRowOptions(o) }

// Deprecated: Use [TranslateOldRejection].
func RejectInChinese(reason string) string { return TranslateOldRejection(reason) }

// Deprecated: Use [SettlementRowOptions].
func SettledRows(o RowOptions) RowOptions { return SettlementRowOptions(o) }

// Deprecated: Use [Application.CommitsToName].
func (a *Application) Fits(name string) bool { return a.CommitsToName(name) }

// Deprecated: Use [Author.AttachTrial].
func (a *Author) NoteTrial(trial *DraftTrial) { a.AttachTrial(trial) }

// Deprecated: Use [CallError.IsInvalidRequest].
func (e *CallError) Misused() bool { return e.IsInvalidRequest() }

// Deprecated: Use [Checker.ValidateAmountUnit].
func (c *Checker) AmountsAreClear(rows *RowReader) error { return c.ValidateAmountUnit(rows) }

// Deprecated: Use [Client.EnclosingListings].
func (c *Client) Around(ctx context.Context, kind risk.Kind, raw string) (list []*apiv1.Listing, err error) {
	return c.EnclosingListings(ctx, kind, raw)
}

// Deprecated: Use [Client.ExportByReporter].
func (c *Client) ExportOf(ctx context.Context, reporter risk.ID, ended bool, each func(*apiv1.Listing) error) error {
	return c.ExportByReporter(ctx, reporter, ended, each)
}

// Deprecated: Use [Client.DraftStore].
func (c *Client) KeptDrafts(ctx context.Context, key ed25519.PrivateKey) (*DraftStore, error) {
	return c.DraftStore(ctx, key)
}

// Deprecated: Use [Client.ReadSubjectRows].
func (c *Client) NameRows(ctx context.Context, kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error)) (IdentifiersByToken, []*apiv1.AskedToken, error) {
	return c.ReadSubjectRows(ctx, kind, rows, exact, reject)
}

// Deprecated: Use [CodesChange.Remove].
func (c *CodesChange) Forget(name string) (*risk.InstitutionCodeEntry, error) { return c.Remove(name) }

// Deprecated: Use [CodesChange.MoveToSuccessor].
func (c *CodesChange) Succeed(oldName, successor string) error {
	return c.MoveToSuccessor(oldName, successor)
}

// Deprecated: Use [ComplaintRequest.PreparedActs].
func (r *ComplaintRequest) Answerings() (list []PreparedAct, err error) { return r.PreparedActs() }

// Deprecated: Use [Keyring.ListingToken].
func (k *Keyring) Listed(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	return k.ListingToken(kind, raw)
}

// Deprecated: Use [IdentifiersByToken.Lookup].
func (n IdentifiersByToken) Of(e *apiv1.InboxEntry) string { return n.Lookup(e) }

// Deprecated: Use [NamedCommitmentOpening.Matches].
func (o *NamedCommitmentOpening) Opens(institution *apiv1.Institution) bool {
	return o.Matches(institution)
}

// Deprecated: Use [Profile.KeyCoverage].
func (p *Profile) KeyLacks(c *apiv1.Complaint, public []byte) (needsOtherKey, hasUnreadable bool, err error) {
	return p.KeyCoverage(c, public)
}

// Deprecated: Use [Profile.SigningKeyErrors].
func (p *Profile) LostKeys() []error { return p.SigningKeyErrors() }

// Deprecated: Use [Profile.DecryptSteps].
func (p *Profile) OpenSteps(c *apiv1.Complaint) []DecryptedStep { return p.DecryptSteps(c) }

// Deprecated: Use [Profile.DecryptContent].
func (p *Profile) OpenWords(body []byte) (*ComplaintContent, error) { return p.DecryptContent(body) }

// Deprecated: Use [Profile.ShareContent].
func (p *Profile) ShareWords(c *apiv1.Complaint, readers ...[]byte) (risk.Body, error) {
	return p.ShareContent(c, readers...)
}

// Deprecated: Use [Question.SetLenient].
func (q *Question) Take(field, text string) error { return q.SetLenient(field, text) }

// Deprecated: Use [Question.Validate].
func (q *Question) Valid() error { return q.Validate() }

// Deprecated: Use [Report.ScanLatestInspections].
func (r *Report) Latest(rows *RowReader) error { return r.ScanLatestInspections(rows) }

// Deprecated: Use [Rescue.Sign].
func (r *Rescue) Agree(node string, network risk.Hash, key ed25519.PrivateKey) error {
	return r.Sign(node, network, key)
}

// Deprecated: Use [Rescue.MergeSignatures].
func (r *Rescue) Join(other *Rescue) error { return r.MergeSignatures(other) }

// Deprecated: Use [Rescue.MissingSigners].
func (r *Rescue) Missing() (names []string) { return r.MissingSigners() }

// Deprecated: Use [Sealer.HasKey].
func (s *Sealer) Has(reporter string) bool { return s.HasKey(reporter) }

// Deprecated: Use [Sealer.PrepareComplaints].
func (s *Sealer) Object(ids []risk.ListingID, ground risk.Ground, w ComplaintContent, addMissing func(reporter string)) (list []Objection, err error) {
	return s.PrepareComplaints(ids, ground, w, addMissing)
}

// Deprecated: Use [SettlementReader.ReadPayments].
func (s *SettlementReader) Take(rows *RowReader) error { return s.ReadPayments(rows) }

// Deprecated: Use [UnlistedCode.Suggestion].
func (u UnlistedCode) Cure(codes *token.Codes) string { return u.Suggestion(codes) }

// Deprecated: Use [Author.WithoutDraft].
func (a *Author) Sending() *Author { return a.WithoutDraft() }

// Deprecated: Use [Client.ComplaintByReceipt].
func (c *Client) ComplaintOf(ctx context.Context, receipt string) (*apiv1.Complaint, error) {
	return c.ComplaintByReceipt(ctx, receipt)
}

// Deprecated: Use [Client.VerifyNetworkID].
func (c *Client) OwnNetwork(id risk.Hash) error { return c.VerifyNetworkID(id) }

// Deprecated: Use [CommandDraft.VerifyAllowingAuditors].
func (d *CommandDraft) VerifyAmong(network risk.Hash, institutions []*apiv1.Institution, now time.Time) error {
	return d.VerifyAllowingAuditors(network, institutions, now)
}

// Deprecated: Use [Notice.AddContact].
func (n *Notice) Contact(contact string, chinese bool) { n.AddContact(contact, chinese) }
