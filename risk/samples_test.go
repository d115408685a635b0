package risk

import (
	"crypto/ed25519"
	"crypto/sha256"
	"strings"
)

// sampleCommand is an example command. Its encoding is recorded in testdata/vectors.json.
type sampleCommand struct {
	name    string
	command *Command
	bodies  []Body
}

func (s sampleCommand) signed() *Signed {
	var keys []ed25519.PrivateKey
	for _, signer := range s.command.Signers {
		keys = append(keys, privateKeys[signer.Key])
	}
	signed, err := Sign(s.command, s.bodies, keys...)
	if err != nil {
		panic(err)
	}
	return signed
}

func (s sampleCommand) entry() *Entry {
	return &Entry{At: foundingTime + 7, Proposer: idNamed("node"), Signed: s.signed()}
}

// fullBody returns a body with a value in every field.
func fullBody() *ListingBody {
	return &ListingBody{
		Token: Token{0xaa, 15: 0xbb}, Epoch: 2, Part: CaseRoleVictim, Category: "telecom fraud", Action: HoldFunds,
		Phases: 1<<PhasePre | 1<<PhaseIn, Purposes: PurposeScreening | PurposeAML, LegalBasis: "反电信网络诈骗法 16",
		OccurredFrom: foundingTime - 9*day, OccurredTo: foundingTime - 8*day, Found: foundingTime - 7*day, Effective: foundingTime, Review: foundingTime + 20*day,
		Channel: "GA", Reference: "2026-0001", Tier: 2, Handling: 5,
		Evidence: []Evidence{{Hash: Hash{1, 2, 3}, Type: "application/pdf", Holder: acquirer.id}},
		Exit:     AppealInstructions{How: "appeal", Papers: "身份证", Whom: "risk@example.org", Days: 5},
		Note:     "three victims", NoteZH: "三名受害人",
	}
}

func sampleItems() ([]Item, []Body) {
	data, err := fullBody().Encode()
	if err != nil {
		panic(err)
	}
	body := bodyOf(data)
	publish := Item{Op: ItemPublish, Kind: KindIP, Scope: Scope{Family: FamilyIPv4, Length: 24}, Code: 0x1234, Level: 1,
		List: ListHint, Expiry: foundingTime + 30*day, SourceDate: foundingTime - day, Origin: OriginNamed(OriginAuthority, "police"), Commitment: body.Commit()}
	lift, note := newLiftItem(ListingID{Leaf: 77, Item: 3}, LiftWrongReport)
	return []Item{publish, lift}, []Body{body, note}
}

// itemsAddedAfterProtocol1 returns sample items with operations that protocol 1 lacks.
func itemsAddedAfterProtocol1() map[string]Item {
	note := bodyOf([]byte("looked at again"))
	suspend := Item{Op: ItemSuspend, Target: ListingID{Leaf: 77, Item: 3}, Commitment: note.Commit()}
	resume := suspend
	resume.Op = ItemResume
	addIdentifier := Item{Op: ItemAddIdentifier, Kind: KindIP, Scope: Scope{Family: FamilyIPv4, Length: 24}, Commitment: note.Commit()}
	return map[string]Item{"suspend": suspend, "resume": resume, "also": addIdentifier}
}

func fullProtection() *ProtectionBody {
	return &ProtectionBody{Token: Token{0xcc, 15: 0xdd}, Epoch: 2, Covers: "salaries", Comment: "两人批准 2026-17"}
}

func protectItems() ([]Item, []Body) {
	data, err := fullProtection().Encode()
	if err != nil {
		panic(err)
	}
	body, note := bodyOf(data), bodyOf(nil)
	return []Item{
		{Op: ItemProtect, Kind: KindIP, Scope: Scope{Family: FamilyIPv4, Length: 24}, Expiry: foundingTime + 90*day, Commitment: body.Commit()},
		{Op: ItemUnprotect, Target: ItemID{Leaf: 78, Item: 4}, Commitment: note.Commit()},
	}, []Body{body, note}
}

func sampleParams() []Params {
	spare := publicOf(keyNamed("spare 1"))
	return []Params{
		foundingParams(),
		&Admit{Reporter: acquirer.id, Role: RoleMember, Commitment: CommitInstitution([16]byte{2}, acquirer.id, "Acquirer"), Keys: acquirer.publicKeys()},
		&AddKey{Reporter: acquirer.id, Key: spare},
		&RetireKey{Reporter: acquirer.id, Key: spare.ID(), At: foundingTime + hour},
		&NodeRecord{Node: idNamed("node"), Name: "acq-1", Institution: "Acquirer", Raft: "127.0.0.1:1", API: "127.0.0.1:2", HTTP: "127.0.0.1:3", Suffrage: Voter, LogKey: spare},
		&RemoveNode{Node: idNamed("node")},
		&Listings{},
		&PublishRules{Hash: sha256.Sum256([]byte("rules: []\n"))},
		&ActivateRules{Version: 2},
		&RollbackRules{From: 2},
		&OpenEpoch{Epoch: 2, Commitment: CommitEpochKey([32]byte{2})},
		&CloseEpoch{Epoch: 1},
		&RaiseProtocol{Version: 2},
		&ResetTime{Time: foundingTime - hour, Count: 1},
		&RecordApplication{Reporter: idNamed("new"), Role: RoleMember, Commitment: CommitInstitution([16]byte{3}, idNamed("new"), "New"), Keys: []PublicKey{spare}},
		&ChangeStage{Reporter: acquirer.id, To: StageSigned, Purposes: PurposeScreening, Proof: Hash{7}, Size: 12, Root: Hash{8}, Comment: "seen"},
		&RevokeCertificate{Fingerprint: Hash{0x0c, 31: 1}, Reason: "stolen"},
		&SetPolicy{Policy: samplePolicy()},
		&SetMaxLifetimes{Lives: []MaxLifetime{{Code: 4, Days: 180}, {Code: 0x1234, Days: 0x0201}}},
		&Feedback{Acts: []Act{{Target: ListingID{Leaf: 77, Item: 3}, Action: HoldFunds}, {Target: ListingID{Leaf: 78}, Action: Deny}}},
		&Protect{},
		&SetInstitutionCodes{Change: sampleCodes()},
		&RestoreRules{From: 0x0102, To: 3},
		&SwitchRule{Version: 0x0102, Rule: "night-large", Millis: 6 * hour},
		&Complain{Filings: []Filing{{Listing: ListingID{Leaf: 77, Item: 3}, Complaint: ID{0x0a, 15: 1}, Ground: IdentityStolen}}},
		&AnswerComplaints{Answers: []ComplaintAnswer{{Complaint: ID{0x0a, 15: 1}, Act: ConfirmListing, Basis: WithPolice}, {Complaint: ID{0x0b}, Act: Amend, AtMost: StepUp}}},
		&SetSealingKey{Algorithm: HPKE1, Public: []byte{0x0d, 31: 2}},
		&Erase{Listings: []ListingID{{Leaf: 77, Item: 3}}, Complaints: []ID{{0x0a, 15: 1}}},
		&Findings{List: []Finding{{ListingID{Leaf: 77, Item: 3}, FoundWrong}, {ListingID{Leaf: 78}, 7}}},
		&SetHolidays{Periods: []Holiday{{foundingTime, foundingTime + 8*day}}},
		&CloseDays{Days: []DayCommitment{{20260301, 1, Hash{1}}, {20260302, 2, Hash{2}}}},
		&SetProducts{Products: []Product{{"mini", "Mini program", "小程序"}}},
		&Permits{Changes: []PermitChange{{"app", "48021000", GrantPermit, foundingTime + 90*day, 0}, {"palm", "嘉联", RefusePermit, 0, FraudTooHigh}}},
		&Undo{Reporter: acquirer.id, From: 0x0102, To: 0x0304, IsAbuse: true, Listings: []ListingID{{Leaf: 77, Item: 3}, {Leaf: 78}}},
		&SetRulesStage{Version: 0x0102, Stage: RulesAtSomeInstitutions, StopLimitPPM: 0x030405, Institutions: []string{"Acquirer", "银行"}},
		&RollbackPolicy{From: 0x0102},
		&SetPurposes{Reporter: acquirer.id, From: PurposeScreening | PurposeAML, To: PurposeOnboarding, Comment: "协议 2026/17"},
		&Extend{Size: 0x0102, Time: foundingTime, Expiry: foundingTime + 30*day, SourceDate: foundingTime - day, Listings: []ListingID{{Leaf: 77}, {Leaf: 77, Item: 9}, {Leaf: 78, Item: 3}}},
		&EndImport{Import: ID{0x0e, 15: 1}},
		&StrikeErrors{Reporter: acquirer.id, Count: 0x0102, Comment: "决定 2027/3"},
		&Testimony{Statements: []WitnessStatement{{ListingID{Leaf: 77, Item: 3}, foundingTime - day}, {ListingID{Leaf: 78}, foundingTime}}},
		&ReplaceHubKeys{Until: foundingTime + day, Keys: []PublicKey{spare}, Ended: []ID{{1}, {2}}, Absent: []ID{{3}}, Consent: []Consent{{Node: ID{4}, Signature: [64]byte{5, 63: 6}}}},
	}
}

func sampleCodes() InstitutionCodes {
	return InstitutionCodes{Version: 1, Closed: true, List: []InstitutionCodeEntry{
		{Kinds: 1 << KindAccount, Names: []InstitutionName{{Name: "102"}, {Name: "ICBKCNBJ"}}},
		{Kinds: KindsWithCodes, Names: []InstitutionName{{Name: "48021000"}, {Name: "嘉联", RetiredAt: foundingTime + 9}}}}}
}

// samplePolicy returns a policy with a different number in each field.
func samplePolicy() Policy {
	p := Policy{Version: 1, Tiers: [...]uint16{101, 302, 503, 804}, Copied: 505, Name: 306, Fade: 187,
		Trust: 28, Penalty: 9, Least: 510, StepUp: 411, Hold: 512, Deny: 613, Cases: []CaseLife{{6, 28}, {44, 0x0102}}}
	for k := Kind(1); k < Kinds; k++ {
		p.Kinds[k] = 700 + uint16(k)
	}
	return p
}

// samples returns one command of every kind.
func samples() []sampleCommand {
	var all []sampleCommand
	for _, params := range sampleParams() {
		c := &Command{Network: Hash{9}, Author: hub.id, Time: foundingTime, NotAfter: foundingTime + hour, Signers: hub.signers(2), Params: params, Items: []Item{}}
		s := sampleCommand{name: params.Kind().String(), command: c}
		switch params.Kind() {
		case KindFoundNetwork:
			c.Network = Hash{}
		case KindListings:
			c.Author, c.Signers = acquirer.id, append(acquirer.signers(1), hub.signers(1)...)
			c.Items, s.bodies = sampleItems()
		case KindProtect:
			c.Items, s.bodies = protectItems()
		case KindComplain:
			c.Items, s.bodies = emptyTexts(1), []Body{bodyOf(nil)}
		case KindAnswerComplaints:
			c.Items, s.bodies = emptyTexts(2), []Body{bodyOf(nil), bodyOf(nil)}
		case KindPublishRules:
			s.bodies = []Body{bodyOf([]byte("rules: []\n"))}
			c.Items = []Item{{Op: ItemDocument, Commitment: s.bodies[0].Commit()}}
		}
		all = append(all, s)
	}
	return all
}

// sampleLeaves returns an accepted leaf with every status of an item, and a refused leaf.
func sampleLeaves() map[string]*Leaf {
	signed := samples()[6].signed()
	base := Leaf{Header: signed.Header, Signatures: signed.Signatures, At: foundingTime + 7, Proposer: idNamed("node"), State: Hash{0xfe, 31: 0xef}}
	accepted, refused, protocol2 := base, base, base
	target := ListingID{Leaf: 0x0102030405060708, Item: 0x090a}
	accepted.Outcomes = []Outcome{{Status: Created}, {Status: Unchanged, Target: target}, {Status: Revised, Target: target},
		{Status: Extended, Target: target}, {Status: Lifted, Target: target}, {Status: Refused, Refusal: BadExpiry}, {Status: Kept}}
	protocol2.Outcomes = []Outcome{{Status: WasSuspended, Target: target}, {Status: WasResumed, Target: target},
		{Status: WasRenewed, Target: target}, {Status: Noted, Target: target}}
	refused.Refusal, refused.Outcomes = NotPermitted, []Outcome{}
	protocol3 := base
	protocol3.Outcomes = []Outcome{{Status: Created}, {Status: CreatedAdditional}, {Status: TooManyListings, Target: target}}
	erased := base
	erased.Outcomes = []Outcome{{Status: Erased, Target: target, Left: string(make([]byte, remainsLength)) + strings.Repeat("x", remainsLength)}}
	undone := base
	undone.Outcomes = []Outcome{{Status: StatusUndone, Target: target, Left: strings.Repeat("x", remainsLength)}, {Status: StatusRestored, Target: target}}
	return map[string]*Leaf{"protocol_8": &undone, "protocol_6": &erased, "accepted": &accepted, "refused": &refused, "protocol_2": &protocol2, "protocol_3": &protocol3}
}

func sampleCase() *Case {
	return &Case{Members: []CaseMember{{Listing: ListingID{Leaf: 5, Item: 7}, Kind: KindMerchant}, {Listing: ListingID{Leaf: 5, Item: 8}, Kind: KindIP}},
		Says: ItemID{Leaf: 6, Item: 0x0102}, Beside: true}
}

// sampleRecords returns one record of every table.
func sampleRecords() map[string]record {
	items, _ := sampleItems()
	policy := samplePolicy()
	policyWithRest := samplePolicy()
	policyWithRest.RestThreshold = 0x0b
	return map[string]record{
		"policy_8": &policyWithRest,
		"listing_clean": &Listing{ID: ListingID{Leaf: 5, Item: 14}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 14}, State: Active,
			ReportedAt: foundingTime, ChangedAt: foundingTime + 1, Clean: CleanCount{Since: foundingTime + 1, Institutions: 2}},
		"listing_case_clean": &Listing{ID: ListingID{Leaf: 5, Item: 15}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 15}, State: Active,
			ReportedAt: foundingTime, ChangedAt: foundingTime + 1, Clean: CleanCount{Since: foundingTime + 1, Institutions: 3}, Case: sampleCase()},
		"network":     &Network{ID: Hash{9}, Name: "test", Origin: "risknet.example/test", Protocol: 1, Threshold: 2, Hub: hub.id, Voters: 3, Resets: 1},
		"clock":       &Clock{Time: foundingTime, Floor: foundingTime - day},
		"epochs":      &Epochs{Live: []OpenEpoch{{Epoch: 1, Commitment: Hash{1}}, {Epoch: 2, Commitment: Hash{2}}}},
		"rules_head":  &RulesHead{Last: 3, Active: 2},
		"scopes":      &Scopes{Since: 9, Counts: []ScopeCount{{Scope: Scope{Family: FamilyIPv4, Length: 24}, Listings: 7}, {Scope: Scope{Family: FamilyDomain, Length: 2}, Listings: 1 << 40}}},
		"institution": &Institution{Reporter: acquirer.id, Role: RoleMember, Stage: StageLive, Purposes: PurposeScreening, Commitment: Hash{3}, Keys: 2, AdmittedAt: foundingTime},
		"author_key":  &AuthorKey{Reporter: acquirer.id, Public: publicOf(acquirer.keys[0]), From: foundingTime, RetiredAt: foundingTime + day},
		"node":        sampleParams()[4].(*NodeRecord),
		"rule_set":    &RuleSet{Version: 2, Hash: Hash{4}, Author: hub.id, PublishedAt: foundingTime, State: RulesActive, Leaf: 12, Commitment: Hash{5}, Previous: 1},
		"listing": &Listing{ID: ListingID{Leaf: 5, Item: 6}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 7, Item: 8}, Revisions: 1,
			State: LiftedError, ReportedAt: foundingTime, ChangedAt: foundingTime + 1, EndedAt: foundingTime + 2},
		"listing_taken": &Listing{ID: ListingID{Leaf: 5, Item: 7}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 7},
			State: Renewed, ReportedAt: foundingTime, ChangedAt: foundingTime + 1, Taken: CountsByMeasure{Allow: 1, Observe: 2, StepUp: 3, Limit: 4, DelaySettlement: 5, HoldFunds: 6, Deny: 0x0708}},
		"listing_case": &Listing{ID: ListingID{Leaf: 5, Item: 8}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 8},
			State: Active, ReportedAt: foundingTime, ChangedAt: foundingTime + 1, Case: sampleCase()},
		"listing_left": &Listing{ID: ListingID{Leaf: 5, Item: 9}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 9},
			State: Withdrawn, ReportedAt: foundingTime, ChangedAt: foundingTime + 1, EndedAt: foundingTime + 1, Case: &Case{Beside: true}},
		"listing_caused": &Listing{ID: ListingID{Leaf: 5, Item: 10}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 10},
			State: Suspended, ReportedAt: foundingTime, ChangedAt: foundingTime + 1, Cause: ItemID{Leaf: 9, Item: 0x0102}},
		"listing_case_caused": &Listing{ID: ListingID{Leaf: 5, Item: 11}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 11},
			State: Suspended, ReportedAt: foundingTime, ChangedAt: foundingTime + 1, Case: sampleCase(), Cause: ItemID{Leaf: 9, Item: 0x0102}},
		"listing_disputed": &Listing{ID: ListingID{Leaf: 5, Item: 12}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 12}, State: Active, ReportedAt: foundingTime,
			ChangedAt: foundingTime + 1, Dispute: Dispute{Complaint: ID{0x0a, 15: 1}, Late: foundingTime + 7*day, Ends: foundingTime + 21*day, Expiry: foundingTime + 30*day, AtMost: Observe, Victim: true, Freed: true}},
		"complaint": &Complaint{ID: ID{0x0a, 15: 1}, Listing: ListingID{Leaf: 5, Item: 12}, Reporter: acquirer.id, Filer: wallet.id, Ground: NotMe, State: Confirmed, Basis: WithPolice,
			By: foundingTime + 2, Ends: foundingTime + 3, Papers: foundingTime + 4, Next: foundingTime + 5, Seen: 0x0607, Steps: []ComplaintStep{{ItemID{Leaf: 9, Item: 1}, 0, foundingTime}, {ItemID{Leaf: 10, Item: 0x0203}, ConfirmListing, foundingTime + 1}}},
		"listing_past": &Listing{ID: ListingID{Leaf: 5, Item: 13}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 9, Item: 13}, State: Active, ReportedAt: foundingTime,
			ChangedAt: foundingTime + 1, VersionHistory: VersionHistory{Leaf: 9, Count: 2}},
		"earlier": &EarlierVersion{ID: ListingID{Leaf: 5, Item: 13}, Leaf: 9, Until: foundingTime + 7*day, ReplacedBody: true,
			Listing: Listing{ID: ListingID{Leaf: 5, Item: 13}, Reporter: acquirer.id, Item: items[0], Rev: ItemID{Leaf: 5, Item: 13}, State: Renewed, ReportedAt: foundingTime, ChangedAt: foundingTime + 1}},
		"filed":       &OpenComplaintCount{Filer: wallet.id, Open: 0x0102},
		"sealing_key": &SealingKey{Reporter: acquirer.id, Algorithm: HPKE1, Since: foundingTime, Public: []byte{0x0d, 31: 2}},
		"finding":     &FindingRecord{Target: ListingID{Leaf: 5, Item: 7}, Reporter: wallet.id, Result: FoundCorrect, At: foundingTime, Until: foundingTime + 180*day},
		"closed_days": &Holidays{Periods: []Holiday{{foundingTime, foundingTime + 8*day}, {foundingTime + 60*day, foundingTime + 61*day}}},
		"products":    &Products{Entered: []Product{{"mini", "Mini program", "小程序"}}},
		"permit":      &Permit{Product: "app", Acquirer: "48021000", State: PermitGranted, Since: foundingTime, Until: foundingTime + 90*day, Reason: NotOffered},
		"cause":       &TextRecord{ID: ItemID{Leaf: 9, Item: 0x0102}, Commitment: Hash{9}, Until: foundingTime + 180*day},
		"taking":      &MeasureRecord{Target: ListingID{Leaf: 5, Item: 7}, Reporter: wallet.id, Action: HoldFunds, At: foundingTime + 3},
		"suspension":  &Suspension{Reporter: acquirer.id, From: StageLive, At: foundingTime + 4},
		"rules_force": &RulesActivation{Since: foundingTime + 5, TookBack: 0x0102, Off: []RuleOff{{Hash: Hash{4}, Rule: "night-large", First: foundingTime + 6, Until: foundingTime + day},
			{Hash: Hash{7}, Rule: "b", First: foundingTime + 8, Until: foundingTime + hour}}},
		"staged_rules":  &StagedRules{ActiveStopLimit: 0x010203, Version: 0x0405, Stage: RulesAtSomeInstitutions, StopLimitPPM: 0x0607, Since: foundingTime + 9, Institutions: []string{"Acquirer", "银行"}},
		"lives":         &MaxLifetimes{Longest: []MaxLifetime{{Code: 4, Days: 180}, {Code: 9, Days: 0x0102}}},
		"protection":    &Protection{ID: ItemID{Leaf: 8, Item: 1}, Kind: KindIP, Scope: Scope{Family: FamilyIPv4, Length: 24}, Expiry: foundingTime + 90*day, Commitment: Hash{8}, Since: foundingTime, EndedAt: foundingTime + day},
		"policy":        &policy,
		"former_policy": &FormerPolicy{RolledBack: true, Policy: policy},
		"reputation":    &Reputation{Reporter: acquirer.id, Reported: 0x0102, Errors: 0x0304},
		"reputation_8": &Reputation{Reporter: acquirer.id, Reported: 0x0102, Errors: 0x0304, UnconfirmedReports: 0x0506, Complaints: LostComplaints{Since: foundingTime, Count: 0x0708, Errors: 0x090a},
			UndoneImport: TakenBackImport{ReportedAt: foundingTime + 1, TakenBackAt: foundingTime + 2, UncountedReports: 0x0b0c, CountsEachReport: true, HasCountedComplaint: true},
			LiftedImport: TakenBackImport{ReportedAt: foundingTime + 5, TakenBackAt: foundingTime + 6, UncountedReports: 0x1314, HasSeveralReports: true}, Withdrawals: Withdrawals{Since: foundingTime + 4, Left: 19},
			WeightLoss: WeightLoss{Leaf: 0x0d0e, At: foundingTime + 3, Reason: LostByAbuse, GoodReports: 0x0f10, Errors: 0x1112}},
		"revocation":        &Revocation{Fingerprint: Hash{0x0c, 31: 1}, At: foundingTime, Reason: "stolen"},
		"institution_codes": new(sampleCodes()),
		"remembered":        &CommandOutcome{ID: Hash{6}, Leaf: 5, NotAfter: foundingTime + hour, Outcomes: sampleLeaves()["accepted"].Outcomes},
	}
}

func recordsOfProtocol9() map[string]record {
	return map[string]record{
		"reputation_9": &Reputation{Reporter: acquirer.id, Reported: 0x0102, Errors: 0x0304, hasPenaltyList: true,
			penalties: encodePenalties([]penalty{{foundingTime + day, 0x0304, penaltyImport, foundingTime + 1, foundingTime + 2}})},
		"older_errors": &olderErrorsExpiry{until: foundingTime + yearMillis},
		"open_imports": &openImports{reporter: acquirer.id, list: []openImport{{ID{0x0e, 15: 1}, 0x0102, foundingTime}}},
		"listing_suspended_import": &Listing{ID: ListingID{Leaf: 77, Item: 3}, Reporter: acquirer.id, State: Suspended,
			Cause: ItemID{Leaf: 0x0305}, SuspendedImport: LeafRange{0x0102, 0x0304}},
	}
}
