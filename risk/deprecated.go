package risk

// This file keeps the names of earlier releases working.

// Deprecated: Use [RecordApplication].
type Apply = RecordApplication

// Deprecated: Use [TokenLookup].
type Asked = TokenLookup

// Deprecated: Use [Holidays].
type ClosedDays = Holidays

// Deprecated: Use [OpenComplaintCount].
type Filed = OpenComplaintCount

// Deprecated: Use [FoundNetwork].
type Found = FoundNetwork

// Deprecated: Use [MaxLifetimes].
type Lives = MaxLifetimes

// Deprecated: Use [MaxLifetime].
type LongestLife = MaxLifetime

// Deprecated: Use [ProtectionDetail].
type Protected = ProtectionDetail

// Deprecated: Use [CommandOutcome].
type Remembered = CommandOutcome

// Deprecated: Use [RulesActivation].
type RulesForce = RulesActivation

// Deprecated: Use [SetHolidays].
type SetClosedDays = SetHolidays

// Deprecated: Use [SetMaxLifetimes].
type SetLives = SetMaxLifetimes

// Deprecated: Use [ProtectionIndex].
type Shelter = ProtectionIndex

// Deprecated: Use [ListingDetail].
type Standing = ListingDetail

// Deprecated: Use [CountsByMeasure].
type Taken = CountsByMeasure

// Deprecated: Use [MeasureRecord].
type Taking = MeasureRecord

// Deprecated: Use [ChangeStage].
type Advance = ChangeStage

// Deprecated: Use [TextRecord].
type Cause = TextRecord

// Deprecated: Use [Holiday].
type ClosedPeriod = Holiday

// Deprecated: Use [AppealInstructions].
type Exit = AppealInstructions

// Deprecated: Use [InstitutionCodeEntry].
type InstitutionCode = InstitutionCodeEntry

// Deprecated: Use [CaseRole].
type Part = CaseRole

// Deprecated: Use [ValidPaymentCache].
type PaymentWords = ValidPaymentCache

// Deprecated: Use [NodeRecord].
type PutNode = NodeRecord

// Deprecated: Use [RepeatComplaintDays].
const AgainDays = RepeatComplaintDays

// Deprecated: Use [CreatedAdditional].
const CreatedBeside = CreatedAdditional

// Deprecated: Use [ItemAddIdentifier].
const ItemAlso = ItemAddIdentifier

// Deprecated: Use [ItemSealedText].
const ItemWords = ItemSealedText

// Deprecated: Use [KindRecordApplication].
const KindApply = KindRecordApplication

// Deprecated: Use [KindFoundNetwork].
const KindFound = KindFoundNetwork

// Deprecated: Use [KindSetHolidays].
const KindSetClosedDays = KindSetHolidays

// Deprecated: Use [KindSetMaxLifetimes].
const KindSetLives = KindSetMaxLifetimes

// Deprecated: Use [MaxTokenLookups].
const MaxAsked = MaxTokenLookups

// Deprecated: Use [MaxParallelListings].
const MaxBeside = MaxParallelListings

// Deprecated: Use [MaxCaseIdentifiers].
const MaxCase = MaxCaseIdentifiers

// Deprecated: Use [MaxIndirectChanges].
const MaxFollowers = MaxIndirectChanges

// Deprecated: Use [MaxLifetimeCodes].
const MaxLives = MaxLifetimeCodes

// Deprecated: Use [MaxListingsPerReporter].
const MaxVoices = MaxListingsPerReporter

// Deprecated: Use [MaxSealedTextBytes].
const MaxWordsBytes = MaxSealedTextBytes

// Deprecated: Use [TableHolidays].
const TableClosedDays = TableHolidays

// Deprecated: Use [TableOpenComplaintCounts].
const TableFiled = TableOpenComplaintCounts

// Deprecated: Use [TableMaxLifetimes].
const TableLives = TableMaxLifetimes

// Deprecated: Use [TableCommandOutcomes].
const TableRemembered = TableCommandOutcomes

// Deprecated: Use [TableRulesActivation].
const TableRulesForce = TableRulesActivation

// Deprecated: Use [MeasureRecordKeyBytes].
const TakingKeyBytes = MeasureRecordKeyBytes

// Deprecated: Use [SealedTextDays].
const WordsDays = SealedTextDays

// Deprecated: Use [ConfirmListing].
const Confirm = ConfirmListing

// Deprecated: Use [NoLongerApplies].
const Cured = NoLongerApplies

// Deprecated: Use [FoundCorrect].
const FoundRight = FoundCorrect

// Deprecated: Use [KindChangeStage].
const KindAdvance = KindChangeStage

// Deprecated: Use [LiftKeepingCase].
const LiftAlone = LiftKeepingCase

// Deprecated: Use [LiftWrongReport].
const LiftError = LiftWrongReport

// Deprecated: Use [MaxHolidays].
const MaxClosedPeriods = MaxHolidays

// Deprecated: Use [MaxCommandValidityMillis].
const MaxNotAfterMillis = MaxCommandValidityMillis

// Deprecated: Use [MaxKeyShares].
const MaxShares = MaxKeyShares

// Deprecated: Use [Mitigated].
const Milder = Mitigated

// Deprecated: Use [AwaitingDocuments].
const MorePapers = AwaitingDocuments

// Deprecated: Use [StillApplies].
const NotCured = StillApplies

// Deprecated: Use [CaseRoleLinked].
const PartLinked = CaseRoleLinked

// Deprecated: Use [CaseRoleSuspect].
const PartSuspect = CaseRoleSuspect

// Deprecated: Use [CaseRoleVictim].
const PartVictim = CaseRoleVictim

// Deprecated: Use [ShareKeys].
const Share = ShareKeys

// Deprecated: Use [TooManyListings].
const Shared = TooManyListings

// Deprecated: Use [KeySharesReservedForHub].
const SharesOfHub = KeySharesReservedForHub

// Deprecated: Use [TableTextRecords].
const TableCauses = TableTextRecords

// Deprecated: Use [ClearedTokenRetentionDays].
const TokenDays = ClearedTokenRetentionDays

// Deprecated: Use [ValidateMaxLifetimes].
func CheckLives(lives []MaxLifetime) error { return ValidateMaxLifetimes(lives) }

// Deprecated: Use [LookupOutcome].
func Known(st State, id Hash, notAfter int64) (*CommandOutcome, error) {
	return LookupOutcome(st, id, notAfter)
}

// Deprecated: Use [LoadHolidays].
func LoadClosedDays(st State) (Holidays, error) { return LoadHolidays(st) }

// Deprecated: Use [LoadMaxLifetimes].
func LoadLives(st State) (MaxLifetimes, error) { return LoadMaxLifetimes(st) }

// Deprecated: Use [LoadRulesActivation].
func LoadRulesForce(st State) (RulesActivation, error) { return LoadRulesActivation(st) }

// Deprecated: Use [NewProtectionIndex].
func NewShelter(list []*ProtectionDetail) *ProtectionIndex { return NewProtectionIndex(list) }

// Deprecated: Use [ParseMeasureRecordKey].
func ParseTakingKey(key []byte) (ListingID, ID) { return ParseMeasureRecordKey(key) }

// Deprecated: Use [ReadMeasureRecord].
func ReadTaking(key, value []byte) (*MeasureRecord, error) { return ReadMeasureRecord(key, value) }

// Deprecated: Use [CommandPermissions].
func Authors() []Authorship { return CommandPermissions() }

// Deprecated: Use [PrimaryToken].
func OwnToken(kind Kind, asked []TokenLookup) *TokenLookup { return PrimaryToken(kind, asked) }

// Deprecated: Use [ParseCaseRole].
func ParsePart(name string) (CaseRole, error) { return ParseCaseRole(name) }

// Deprecated: Use [ReadTextRecord].
func ReadCause(key, value []byte) (*TextRecord, error) { return ReadTextRecord(key, value) }

// Deprecated: Use [Holidays.AddDays].
func (d *Holidays) After(from int64, days int) int64 { return d.AddDays(from, days) }

// Deprecated: Use [CommandKind.Description].
func (k CommandKind) Deed() string { return k.Description() }

// Deprecated: Use [InstitutionName.NeedsLookupAt].
func (n *InstitutionName) AskedAt(now int64) bool { return n.NeedsLookupAt(now) }

// Deprecated: Use [Listing.MatchesBody].
func (l *Listing) HoldsBody(b *Body) bool { return l.MatchesBody(b) }

// Deprecated: Use [Listing.ContentItem].
func (l *Listing) Speaker() ItemID { return l.ContentItem() }

// Deprecated: Use [Listing.IsLimitedToStepUpAt].
func (l *Listing) VerifiesAt(t int64) bool { return l.IsLimitedToStepUpAt(t) }

// Deprecated: Use [ListingBody.ForIdentifier].
func (b *ListingBody) For(target *ListingBody) *ListingBody { return b.ForIdentifier(target) }

// Deprecated: Use [ValidPaymentCache.Matches].
func (w *ValidPaymentCache) Are(p *Payment) bool { return w.Matches(p) }

// Deprecated: Use [ValidPaymentCache.Set].
func (w *ValidPaymentCache) Keep(p *Payment) { w.Set(p) }

// Deprecated: Use [PermitAct.NextState].
func (a PermitAct) After(state PermitState, role InstitutionRole) (PermitState, bool) {
	return a.NextState(state, role)
}

// Deprecated: Use [PermitReason.NextStep].
func (r PermitReason) WayOut() (english, chinese string) { return r.NextStep() }

// Deprecated: Use [RulesActivation.RulesOffAt].
func (f *RulesActivation) Of(textHash Hash, now int64) []RuleOff { return f.RulesOffAt(textHash, now) }

// Deprecated: Use [ProtectionIndex.Lookup].
func (s *ProtectionIndex) Of(lookup *TokenLookup, now int64) *ProtectionDetail {
	return s.Lookup(lookup, now)
}

// Deprecated: Use [Stage.NeedsThreshold].
func (s Stage) Quorate() bool { return s.NeedsThreshold() }

// Deprecated: Use [Vocabulary.Canonical].
func (v *Vocabulary) Named(word string) (documented string, ok bool) { return v.Canonical(word) }

// Deprecated: Use [Complaint.StateSince].
func (c *Complaint) Since() int64 { return c.StateSince() }
