package risk

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

// The functions below draw any value that fits the format, even if the network would refuse it.
func drawID(t *rapid.T) (id ID) {
	copy(id[:], rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "id"))
	return id
}

func drawHash(t *rapid.T) (h Hash) {
	copy(h[:], rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, "hash"))
	return h
}

func drawText(t *rapid.T, limit int) string {
	return rapid.StringN(0, limit/4, limit).Draw(t, "text")
}

func drawKey(t *rapid.T) PublicKey {
	return PublicKey{Algorithm: Ed25519, Bytes: [32]byte(drawHash(t))}
}

func drawKeys(t *rapid.T) []PublicKey {
	keys := make([]PublicKey, rapid.IntRange(1, MaxKeys).Draw(t, "keys"))
	for i := range keys {
		keys[i] = drawKey(t)
	}
	return keys
}

func drawTarget(t *rapid.T) ListingID {
	return ListingID{Leaf: rapid.Uint64().Draw(t, "leaf"), Item: rapid.Uint16().Draw(t, "item")}
}

// drawItem draws any item that fits the format.
func drawItem(t *rapid.T, op ItemOp) Item {
	item := Item{Op: op, Commitment: drawHash(t)}
	switch op {
	case ItemPublish:
		item.Kind, item.Code = Kind(rapid.Byte().Draw(t, "kind")), rapid.Uint16().Draw(t, "code")
		item.Scope = Scope{Family: Family(rapid.Byte().Draw(t, "family")), Length: rapid.Byte().Draw(t, "length")}
		item.Level, item.List = Level(rapid.Byte().Draw(t, "level")), List(rapid.Byte().Draw(t, "list"))
		item.Origin = Origin{Kind: OriginKind(rapid.Byte().Draw(t, "origin")), Ref: drawID(t)}
		item.Expiry, item.SourceDate = rapid.Int64().Draw(t, "expiry"), rapid.Int64().Draw(t, "source_date")
	case ItemLift:
		item.Target, item.Reason = drawTarget(t), LiftReason(rapid.Byte().Draw(t, "reason"))
	case ItemSuspend, ItemResume, ItemUnprotect:
		item.Target = drawTarget(t)
	case ItemAddIdentifier:
		item.Kind = Kind(rapid.Byte().Draw(t, "kind"))
		item.Scope = Scope{Family: Family(rapid.Byte().Draw(t, "family")), Length: rapid.Byte().Draw(t, "length")}
	case ItemProtect:
		item.Kind, item.Expiry = Kind(rapid.Byte().Draw(t, "kind")), rapid.Int64().Draw(t, "expiry")
		item.Scope = Scope{Family: Family(rapid.Byte().Draw(t, "family")), Length: rapid.Byte().Draw(t, "length")}
	}
	return item
}

func drawParams(t *rapid.T, kind CommandKind) Params {
	u32 := func() uint32 { return rapid.Uint32().Draw(t, "u32") }
	u8 := func() uint8 { return rapid.Byte().Draw(t, "u8") }
	name := func() string { return drawText(t, MaxNameBytes) }
	switch kind {
	case KindFoundNetwork:
		return &FoundNetwork{Name: name(), Origin: name(), Protocol: u32(), Threshold: u8(), HubKeys: drawKeys(t), HubCommitment: drawHash(t), EpochKey: drawHash(t)}
	case KindAdmit:
		return &Admit{Reporter: drawID(t), Role: InstitutionRole(u8()), Commitment: drawHash(t), Keys: drawKeys(t)}
	case KindAddKey:
		return &AddKey{Reporter: drawID(t), Key: drawKey(t)}
	case KindRetireKey:
		return &RetireKey{Reporter: drawID(t), Key: drawID(t), At: rapid.Int64().Draw(t, "at")}
	case KindPutNode:
		return &NodeRecord{Node: drawID(t), Name: name(), Institution: name(), Raft: name(), API: name(), HTTP: name(), Suffrage: Suffrage(u8()), LogKey: drawKey(t)}
	case KindRemoveNode:
		return &RemoveNode{Node: drawID(t)}
	case KindListings:
		return drawListings(t)
	case KindPublishRules:
		return &PublishRules{Hash: drawHash(t)}
	case KindActivateRules:
		return &ActivateRules{Version: u32()}
	case KindRollbackRules:
		return &RollbackRules{From: u32()}
	case KindOpenEpoch:
		return &OpenEpoch{Epoch: Epoch(u32()), Commitment: drawHash(t)}
	case KindCloseEpoch:
		return &CloseEpoch{Epoch: Epoch(u32())}
	case KindRaiseProtocol:
		return &RaiseProtocol{Version: u32()}
	case KindRecordApplication:
		return &RecordApplication{Reporter: drawID(t), Role: InstitutionRole(u8()), Commitment: drawHash(t), Keys: drawKeys(t)}
	case KindChangeStage:
		return &ChangeStage{Reporter: drawID(t), To: Stage(u8()), Purposes: Purpose(u8()), Proof: drawHash(t), Size: rapid.Uint64().Draw(t, "size"), Root: drawHash(t), Comment: name()}
	case KindRevokeCertificate:
		return &RevokeCertificate{Fingerprint: drawHash(t), Reason: name()}
	case KindSetMaxLifetimes:
		p := &SetMaxLifetimes{Lives: []MaxLifetime{}}
		for range rapid.IntRange(0, 4).Draw(t, "lives") {
			p.Lives = append(p.Lives, MaxLifetime{Code: rapid.Uint16().Draw(t, "code"), Days: rapid.Uint16().Draw(t, "days")})
		}
		return p
	case KindFeedback:
		p := &Feedback{Acts: []Act{}}
		for range rapid.IntRange(0, 4).Draw(t, "acts") {
			p.Acts = append(p.Acts, Act{Target: drawTarget(t), Action: Advice(u8())})
		}
		return p
	case KindProtect:
		return &Protect{}
	case KindEndImport:
		return &EndImport{Import: drawID(t)}
	case KindStrikeErrors:
		return &StrikeErrors{Reporter: drawID(t), Count: rapid.Uint64().Draw(t, "count"), Comment: name()}
	case KindRollbackPolicy:
		return &RollbackPolicy{From: u32()}
	case KindSetPurposes:
		return &SetPurposes{Reporter: drawID(t), From: Purpose(u8()), To: Purpose(u8()), Comment: name()}
	case KindSetPolicy:
		p := samplePolicy()
		p.Version, p.Deny, p.Cases = u32(), rapid.Uint16().Draw(t, "deny"), []CaseLife{{rapid.Uint16().Draw(t, "code"), rapid.Uint16().Draw(t, "days")}}
		return &SetPolicy{Policy: p}
	case KindResetTime:
		return &ResetTime{Time: rapid.Int64().Draw(t, "time"), Count: u32()}
	default:
		return drawLaterParams(t, kind)
	}
}

func drawListings(t *rapid.T) *Listings {
	p := &Listings{SavesDates: rapid.Bool().Draw(t, "saves dates")}
	if rapid.Bool().Draw(t, "suspends an import") {
		from := uint64(rapid.Uint32().Draw(t, "from"))
		p.SuspendedImport = LeafRange{from, from + rapid.Uint64Range(1, 1000).Draw(t, "leaves")}
	}
	if rapid.Bool().Draw(t, "is part of an import") {
		p.Import = drawID(t)
	}
	return p
}

// drawLaterParams draws the fields of commands that came with protocol 3 or later.
func drawLaterParams(t *rapid.T, kind CommandKind) Params {
	u32 := func() uint32 { return rapid.Uint32().Draw(t, "u32") }
	u8 := func() uint8 { return rapid.Byte().Draw(t, "u8") }
	switch kind {
	case KindSetInstitutionCodes:
		p := &SetInstitutionCodes{Change: InstitutionCodes{Version: u32(), Closed: rapid.Bool().Draw(t, "closed"), List: []InstitutionCodeEntry{}}}
		for range rapid.IntRange(0, 4).Draw(t, "institutions") {
			one := InstitutionCodeEntry{Kinds: KindSet(u32())}
			for range rapid.IntRange(1, MaxInstitutionNames).Draw(t, "names") {
				one.Names = append(one.Names, InstitutionName{Name: drawText(t, MaxInstitutionNameBytes), RetiredAt: rapid.Int64().Draw(t, "retired")})
			}
			p.Change.List = append(p.Change.List, one)
		}
		return p
	case KindRestoreRules:
		return &RestoreRules{From: u32(), To: u32()}
	case KindSwitchRule:
		return &SwitchRule{Version: u32(), Rule: drawText(t, MaxRuleIDBytes), Millis: rapid.Int64().Draw(t, "millis")}
	case KindComplain:
		p := &Complain{Filings: []Filing{}}
		for range rapid.IntRange(0, 3).Draw(t, "filings") {
			p.Filings = append(p.Filings, Filing{Listing: drawTarget(t), Complaint: drawID(t), Ground: Ground(u8())})
		}
		return p
	case KindAnswerComplaints:
		p := &AnswerComplaints{Answers: []ComplaintAnswer{}}
		for range rapid.IntRange(0, 3).Draw(t, "answers") {
			p.Answers = append(p.Answers, ComplaintAnswer{Complaint: drawID(t), Act: ComplaintAct(u8()), Basis: Basis(u8()), AtMost: Advice(u8())})
		}
		return p
	case KindSetSealingKey:
		return &SetSealingKey{Algorithm: SealingAlgorithm(u8()), Public: rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(t, "public")}
	case KindErase:
		p := &Erase{Listings: []ListingID{}, Complaints: []ID{}}
		for range rapid.IntRange(0, 3).Draw(t, "erased") {
			p.Listings, p.Complaints = append(p.Listings, drawTarget(t)), append(p.Complaints, drawID(t))
		}
		return p
	case KindExtend:
		return drawExtendParams(t)
	case KindUndo:
		p := &Undo{Reporter: drawID(t), From: rapid.Uint64().Draw(t, "from"), To: rapid.Uint64().Draw(t, "to"), IsAbuse: rapid.Bool().Draw(t, "abuse"), Listings: []ListingID{}}
		for range rapid.IntRange(0, 3).Draw(t, "undone") {
			p.Listings = append(p.Listings, drawTarget(t))
		}
		return p
	case KindTestimony:
		return &Testimony{Statements: []WitnessStatement{{drawTarget(t), rapid.Int64().Draw(t, "last payer")}}}
	case KindFindings:
		p := &Findings{List: []Finding{}}
		for range rapid.IntRange(0, 3).Draw(t, "findings") {
			p.List = append(p.List, Finding{Target: drawTarget(t), Result: FindingResult(u32())})
		}
		return p
	case KindSetHolidays:
		p := &SetHolidays{Periods: []Holiday{}}
		for range rapid.IntRange(0, MaxHolidays).Draw(t, "periods") {
			p.Periods = append(p.Periods, Holiday{From: rapid.Int64().Draw(t, "from"), To: rapid.Int64().Draw(t, "to")})
		}
		return p
	case KindReplaceHubKeys:
		p := &ReplaceHubKeys{Until: rapid.Int64().Draw(t, "until"), Keys: drawKeys(t), Ended: []ID{drawID(t)}, Absent: []ID{}, Consent: []Consent{}}
		for range rapid.IntRange(0, 3).Draw(t, "nodes") {
			p.Absent = append(p.Absent, drawID(t))
			p.Consent = append(p.Consent, Consent{Node: drawID(t), Signature: [64]byte{63: u8()}})
		}
		return p
	default:
		return drawRemainingParams(t, kind)
	}
}

// drawRemainingParams draws the fields of the protocol 7 commands and of [SetRulesStage].
func drawRemainingParams(t *rapid.T, kind CommandKind) Params {
	switch kind {
	case KindSetProducts:
		p := &SetProducts{Products: []Product{}}
		for range rapid.IntRange(0, 3).Draw(t, "products") {
			p.Products = append(p.Products, Product{drawText(t, MaxProductIDBytes), drawText(t, MaxNameBytes), drawText(t, MaxNameBytes)})
		}
		return p
	case KindCloseDays:
		p := &CloseDays{Days: []DayCommitment{}}
		for range rapid.IntRange(0, 3).Draw(t, "days") {
			p.Days = append(p.Days, DayCommitment{rapid.Uint32().Draw(t, "day"), rapid.Uint16().Draw(t, "version"), drawHash(t)})
		}
		return p
	case KindSetRulesStage:
		p := &SetRulesStage{Version: rapid.Uint32().Draw(t, "version"), Stage: RulesStage(rapid.Byte().Draw(t, "stage")), StopLimitPPM: rapid.Uint32().Draw(t, "bound"), Institutions: []string{}}
		for range rapid.IntRange(0, 3).Draw(t, "institutions") {
			p.Institutions = append(p.Institutions, drawText(t, MaxNameBytes))
		}
		return p
	case KindPermits:
		p := &Permits{Changes: []PermitChange{}}
		for range rapid.IntRange(0, 3).Draw(t, "permits") {
			p.Changes = append(p.Changes, PermitChange{drawText(t, MaxProductIDBytes), drawText(t, MaxInstitutionNameBytes), PermitAct(rapid.Byte().Draw(t, "act")), rapid.Int64().Draw(t, "until"), PermitReason(rapid.Byte().Draw(t, "reason"))})
		}
		return p
	default:
		t.Fatalf("no %s command is drawn", kind)
		return nil
	}
}

func drawCommand(t *rapid.T) *Command {
	kind := CommandKind(rapid.IntRange(1, int(commandKindCount)-1).Draw(t, "command"))
	c := &Command{Network: drawHash(t), Author: drawID(t), Params: drawParams(t, kind), Items: []Item{}}
	c.Time = rapid.Int64Range(1, MaxTimeMillis).Draw(t, "time")
	c.NotAfter = c.Time + rapid.Int64Range(0, MaxCommandValidityMillis).Draw(t, "lifetime")
	for i := range rapid.IntRange(1, MaxSigners).Draw(t, "signers") {
		s := Signer{Reporter: drawID(t), Key: drawID(t), Algorithm: Ed25519}
		s.Key[0] = uint8(i) // so that no two are equal
		c.Signers = append(c.Signers, s)
	}
	c.Signers[0].Reporter = c.Author
	switch kind.spec().mainItemOp {
	case ItemPublish:
		for range rapid.IntRange(1, 5).Draw(t, "items") {
			c.Items = append(c.Items, drawItem(t, rapid.SampledFrom([]ItemOp{ItemPublish, ItemAddIdentifier, ItemLift, ItemSuspend, ItemResume}).Draw(t, "op")))
		}
	case ItemSealedText:
		for range rapid.IntRange(1, 3).Draw(t, "items") {
			c.Items = append(c.Items, drawItem(t, ItemSealedText))
		}
	case ItemProtect:
		for range rapid.IntRange(1, 3).Draw(t, "items") {
			c.Items = append(c.Items, drawItem(t, rapid.SampledFrom([]ItemOp{ItemProtect, ItemUnprotect}).Draw(t, "op")))
		}
	case ItemDocument:
		c.Items = append(c.Items, drawItem(t, ItemDocument))
	}
	return c
}

func drawSignatures(t *rapid.T) [][]byte {
	return rapid.SliceOfN(rapid.SliceOfN(rapid.Byte(), 64, 64), 0, MaxSigners).Draw(t, "signatures")
}

func drawSigned(t *rapid.T) *Signed {
	s := &Signed{Header: rapid.SliceOfN(rapid.Byte(), 1, 300).Draw(t, "header"), Signatures: drawSignatures(t), Bodies: []Body{}}
	for range rapid.IntRange(0, 4).Draw(t, "bodies") {
		b := Body{}
		if rapid.Bool().Draw(t, "kept") {
			b = Body{Salt: [16]byte(drawID(t)), Data: rapid.SliceOfN(rapid.Byte(), 0, 100).Draw(t, "data")}
		}
		s.Bodies = append(s.Bodies, b)
	}
	return s
}

func drawLeaf(t *rapid.T) *Leaf {
	l := &Leaf{Header: rapid.SliceOfN(rapid.Byte(), 1, 300).Draw(t, "header"), Signatures: drawSignatures(t),
		At: rapid.Int64().Draw(t, "at"), Proposer: drawID(t), State: drawHash(t), Outcomes: []Outcome{}}
	if rapid.Bool().Draw(t, "refused") {
		l.Refusal = Refusal(rapid.IntRange(1, int(refusalCount)-1).Draw(t, "refusal"))
		return l
	}
	for range rapid.IntRange(0, 5).Draw(t, "outcomes") {
		o := Outcome{Status: Status(rapid.IntRange(1, int(statusCount)-1).Draw(t, "status"))}
		switch {
		case o.Status.hasTarget():
			o.Target = drawTarget(t)
		case o.Status == Refused:
			o.Refusal = Refusal(rapid.IntRange(1, int(refusalCount)-1).Draw(t, "refusal"))
		}
		l.Outcomes = append(l.Outcomes, o)
	}
	return l
}

func drawListingBody(t *rapid.T) *ListingBody {
	i64 := rapid.Int64()
	b := &ListingBody{Token: Token(drawID(t)), Epoch: Epoch(rapid.Uint32().Draw(t, "epoch")),
		Part: CaseRole(rapid.IntRange(1, int(parts)-1).Draw(t, "part")), Action: Advice(rapid.IntRange(1, int(adviceCount)-1).Draw(t, "advice")),
		Phases: rapid.Byte().Draw(t, "phases") & 0x0e, Purposes: Purpose(rapid.ByteRange(1, uint8(AllPurposes)).Draw(t, "purposes")),
		Category: drawText(t, 40), LegalBasis: drawText(t, 40), Channel: drawText(t, 40), Reference: drawText(t, 40),
		Tier: Tier(rapid.ByteRange(0, uint8(MaxTier)).Draw(t, "tier")), Handling: rapid.Uint16().Draw(t, "handling"),
		Found: i64.Draw(t, "found"), Effective: i64.Draw(t, "effective"), Review: i64.Draw(t, "review"), OccurredFrom: i64.Draw(t, "from"),
		Note: drawText(t, 40), NoteZH: drawText(t, 40)}
	b.Exit = AppealInstructions{How: drawText(t, 40), Papers: drawText(t, 40), Whom: drawText(t, 40), Days: rapid.Uint16().Draw(t, "days")}
	for range rapid.IntRange(0, MaxEvidence).Draw(t, "evidence") {
		b.Evidence = append(b.Evidence, Evidence{Hash: drawHash(t), Type: drawText(t, 20), Holder: drawID(t)})
	}
	return b
}

func TestAllFormatsAreReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		command, signed, leaf, body := drawCommand(t), drawSigned(t), drawLeaf(t), drawListingBody(t)
		header, err := command.Encode()
		if err != nil {
			t.Fatalf("encode a command: %v", err)
		}
		content, err := body.Encode()
		if err != nil {
			t.Fatalf("encode a body: %v", err)
		}
		entry := &Entry{At: rapid.Int64().Draw(t, "at"), Proposer: drawID(t), Signed: signed}
		requireEqual(t, command, resultOrError(DecodeCommand(header)))
		requireEqual(t, body, resultOrError(DecodeListingBody(content)))
		requireEqual(t, signed, resultOrError(DecodeSigned(signed.Encode())))
		requireEqual(t, entry, resultOrError(DecodeEntry(entry.Encode())))
		requireEqual(t, leaf, resultOrError(DecodeLeaf(leaf.Encode())))
	})
}

func resultOrError(decoded any, err error) any {
	if err != nil {
		return err
	}
	return decoded
}

func requireEqual(t *rapid.T, want, got any) {
	if !reflect.DeepEqual(want, got) {
		t.Fatalf("\nwritten %+v\n   read %+v", want, got)
	}
}

func TestEveryRecordIsReadBack(t *testing.T) {
	type readable interface {
		record
		read(*reader)
	}
	for name, rec := range sampleRecords() {
		value := rec.appendTo(nil)
		var err error
		switch rec := rec.(type) {
		case *NodeRecord:
			_, err = ReadNode(value)
		case readable:
			fresh := reflect.New(reflect.TypeOf(rec).Elem()).Interface().(readable)
			if err = readRecord(value, fresh.read); err == nil && string(fresh.appendTo(nil)) != string(value) {
				t.Errorf("%s changed when it was decoded and encoded again", name)
			}
			if readRecord(value[:len(value)-1], fresh.read) == nil || readRecord(append(value, 0), fresh.read) == nil {
				t.Errorf("%s was accepted with a missing or an extra byte", name)
			}
		default:
			t.Errorf("%s cannot be read", name)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	id := ListingID{Leaf: 1 << 40, Item: 511}
	if back := ParseListingRecordKey(ListingRecordKey(id)); back != id {
		t.Errorf("the key of listing %s is read as %s", id, back)
	}
	if b := id.AppendTo(nil); len(b) != ItemIDBytes || ReadItemID(b) != id {
		t.Errorf("the bytes of listing %s are read as %s", id, ReadItemID(b))
	}
	if back, err := ParseItemID(id.String()); err != nil || back != id {
		t.Errorf("%s is read as %s, %v", id, back, err)
	}
	for _, text := range []string{"", "1", "1.", ".1", "1.2.3", "-1.2", "1.65536", "01.2", "1.2 "} {
		if id, err := ParseItemID(text); err == nil {
			t.Errorf("%q is read as listing %s", text, id)
		}
	}
}
