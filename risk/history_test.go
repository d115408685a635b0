package risk

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// runRandomHistory makes a network with random commands. Members report the same few subjects with
// different contents, expiries and source dates. They lift listings of their own and of others, and
// send commands twice. Sometimes much time passes. For the commands of later protocols see
// drawNewerCommand and drawRulesChange.
func runRandomHistory(t *rapid.T) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(rapid.SampledFrom([]uint32{1, 2, 3, 3, 5, 6, 6, 7, 7, 8, 8, 9, 9, 9, 11, 11}).Draw(t, "protocol"))
	var sent []*Signed
	for range rapid.IntRange(5, 25).Draw(t, "steps") {
		switch rapid.IntRange(0, 13).Draw(t, "step") {
		case 10, 11, 12:
			network.apply(drawNewerCommand(t, network))
		case 0:
			network.now += rapid.SampledFrom([]int64{minute, day, 11 * day, 31 * day, RetentionMillis}).Draw(t, "leap")
		case 1:
			if len(sent) > 0 {
				network.apply(sent[rapid.IntRange(0, len(sent)-1).Draw(t, "again")])
			}
		case 2:
			body := bodyOf([]byte{'r', rapid.ByteRange(0, 3).Draw(t, "source")})
			params := &PublishRules{Hash: sha(body.Data)}
			if rapid.Bool().Draw(t, "wrong") {
				params.Hash = Hash{}
			}
			network.signAndApply(network.command(hub, 1, params, Item{Op: ItemDocument, Commitment: body.Commit()}), []Body{body})
		case 3:
			network.signAndApply(drawRulesChange(t, network), nil)
		default:
			signed := drawReports(t, network)
			sent = append(sent, signed)
			network.apply(signed)
		}
	}
	return network
}

// drawRulesChange draws a command that changes the active rule set or turns a rule off. Some of
// these commands need protocol 5.
func drawRulesChange(t *rapid.T, network *testNetwork) *Command {
	version := rapid.Uint32Range(0, 3).Draw(t, "version")
	params := rapid.SampledFrom([]Params{
		&ActivateRules{Version: version}, &ActivateRules{Version: version}, &RollbackRules{From: version}, &RestoreRules{From: version, To: 1},
		&SwitchRule{Version: version, Rule: "a", Millis: hour}, &SwitchRule{Version: version, Rule: "a"},
	}).Draw(t, "change")
	return network.command(hub, rapid.IntRange(1, 2).Draw(t, "keys"), params)
}

// drawNewerCommand draws a command that came with protocol 2 or later.
func drawNewerCommand(t *rapid.T, network *testNetwork) *Signed {
	id := func() ItemID {
		return ItemID{Leaf: rapid.Uint64Range(4, uint64(len(network.log))).Draw(t, "leaf"), Item: rapid.Uint16Range(0, 2).Draw(t, "item")}
	}
	complaint := func() ID { return idNamed(rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "complaint")) }
	switch rapid.IntRange(0, 17).Draw(t, "later") {
	case 17:
		return network.sign(network.command(hub, 2, &StrikeErrors{Reporter: acquirer.id, Count: rapid.Uint64Range(0, 2).Draw(t, "count")}), nil)
	case 16:
		item, body := newSuspensionItem(ItemSuspend, id())
		from := id().Leaf
		return network.sign(network.command(hub, 1, &Listings{SuspendedImport: LeafRange{from, from + 1}}, item), []Body{body})
	case 15:
		return network.sign(drawExtend(t, network), nil)
	case 13, 14:
		return network.sign(drawUndo(t, network), nil)
	case 11, 12:
		return network.sign(network.command(hub, 2, drawPermits(t, network.now)), nil)
	case 7:
		p := &Complain{Filings: []Filing{{Listing: id(), Complaint: complaint(), Ground: Ground(rapid.IntRange(1, 5).Draw(t, "ground"))}}}
		return network.sign(network.command(rapid.SampledFrom([]actor{wallet, hub}).Draw(t, "filer"), 1, p, emptyTexts(1)...), []Body{bodyOf(nil)})
	case 8:
		p := &AnswerComplaints{Answers: []ComplaintAnswer{{Complaint: complaint(), Act: ComplaintAct(rapid.IntRange(1, 9).Draw(t, "act"))}}}
		if p.Answers[0].Act == ConfirmListing {
			p.Answers[0].Basis = FactsChecked
		}
		return network.sign(network.command(rapid.SampledFrom([]actor{acquirer, wallet, hub}).Draw(t, "answers"), 1, p, emptyTexts(1)...), []Body{bodyOf(nil)})
	case 10:
		p := &Findings{List: []Finding{{Target: id(), Result: rapid.SampledFrom([]FindingResult{0, 3, FoundCorrect, FoundWrong}).Draw(t, "result")}}}
		return network.sign(network.command(rapid.SampledFrom([]actor{acquirer, wallet}).Draw(t, "author"), 1, p), nil)
	case 9:
		return network.sign(network.command(hub, 2, &Erase{Listings: []ListingID{id()}, Complaints: []ID{complaint()}}), nil)
	case 6:
		change := InstitutionCodes{Version: rapid.Uint32Range(1, 3).Draw(t, "version"), List: []InstitutionCodeEntry{{
			Kinds: KindSet(rapid.SampledFrom([]uint32{0, 1 << KindMerchant, 1 << KindAccount}).Draw(t, "kinds")),
			Names: []InstitutionName{{Name: rapid.SampledFrom([]string{"1", "2", ""}).Draw(t, "code")}, {Name: rapid.SampledFrom([]string{"1", "3"}).Draw(t, "alias")}}}}}
		return network.sign(network.command(hub, 2, &SetInstitutionCodes{Change: change}), nil)
	case 0:
		item, body := newProtection(KindPhone, rapid.Uint64Range(0, 2).Draw(t, "subject"), network.now+rapid.SampledFrom([]int64{0, day, 90 * day}).Draw(t, "life"))
		return network.sign(network.command(hub, 2, &Protect{}, item), []Body{body})
	case 1:
		note := bodyOf(nil)
		return network.sign(network.command(hub, 2, &Protect{}, Item{Op: ItemUnprotect, Target: id(), Commitment: note.Commit()}), []Body{note})
	case 2:
		return network.sign(network.command(hub, 2, &SetMaxLifetimes{Lives: []MaxLifetime{{Code: 3, Days: rapid.SampledFrom([]uint16{10, 50, 400}).Draw(t, "days")}}}), nil)
	case 3:
		author := rapid.SampledFrom([]actor{hub, hub, acquirer}).Draw(t, "author")
		item, body := newSuspensionItem(rapid.SampledFrom([]ItemOp{ItemSuspend, ItemResume}).Draw(t, "op"), id())
		return network.sign(network.command(author, 1, &Listings{}, item), []Body{body})
	default:
		p := &Feedback{}
		for range rapid.IntRange(1, 6).Draw(t, "acts") {
			p.Acts = append(p.Acts, Act{Target: id(), Action: Advice(rapid.IntRange(0, int(adviceCount)).Draw(t, "action"))})
		}
		return network.sign(network.command(rapid.SampledFrom([]actor{acquirer, wallet}).Draw(t, "author"), 1, p), nil)
	}
}

// drawUndo draws an undo of one reporter's changes in a range of recent ledger entries.
func drawUndo(t *rapid.T, network *testNetwork) *Command {
	author := rapid.SampledFrom([]actor{acquirer, wallet, hub}).Draw(t, "undoes")
	size := uint64(len(network.log))
	p := &Undo{Reporter: author.id, From: size - rapid.Uint64Range(0, 6).Draw(t, "from"), To: size - rapid.Uint64Range(0, 2).Draw(t, "to")}
	if author.id == hub.id {
		p.Reporter = rapid.SampledFrom([]actor{acquirer, wallet, hub}).Draw(t, "undone").id
		p.IsAbuse = rapid.IntRange(0, 4).Draw(t, "abuse") == 0
	}
	for _, l := range network.state.listings() {
		if l.Reporter == p.Reporter && rapid.IntRange(0, 5).Draw(t, "names") > 0 {
			p.Listings = append(p.Listings, l.ID)
		}
	}
	return network.command(author, 1+len(author.keys)/3, p)
}

// drawPermits draws commands about permits for two products. The acquirer codes that it uses may
// or may not be in the directory of institution codes.
func drawPermits(t *rapid.T, now int64) Params {
	if rapid.IntRange(0, 4).Draw(t, "enter") == 0 {
		return &SetProducts{Products: []Product{{"mini", rapid.SampledFrom([]string{"Mini", "Mini program"}).Draw(t, "name"), "小程序"}}}
	}
	p := &Permits{}
	for range rapid.IntRange(1, 2).Draw(t, "changes") {
		act := PermitAct(rapid.IntRange(1, 4).Draw(t, "act"))
		p.Changes = append(p.Changes, permitChange(rapid.SampledFrom([]string{"app", "mini"}).Draw(t, "product"), rapid.SampledFrom([]string{"1", "2"}).Draw(t, "code"), act, now))
	}
	return p
}

func drawReports(t *rapid.T, network *testNetwork) *Signed {
	author := []actor{acquirer, wallet, hub, auditor}[rapid.IntRange(0, 3).Draw(t, "author")]
	var items []Item
	var bodies []Body
	for range rapid.IntRange(1, 6).Draw(t, "items") {
		item, body := drawReport(t, network)
		items, bodies = append(items, item), append(bodies, body)
		for i := range rapid.IntRange(-4, 3).Draw(t, "also") {
			item, body := drawExtraIdentifier(t, network, []Kind{KindPerson, KindMerchant, KindPhone}[i])
			items, bodies = append(items, item), append(bodies, body)
		}
	}
	keys := 1
	if author.id == hub.id {
		keys = rapid.IntRange(1, 2).Draw(t, "keys")
	}
	return network.sign(network.command(author, keys, &Listings{}, items...), bodies)
}

func drawReport(t *rapid.T, network *testNetwork) (Item, Body) {
	if rapid.IntRange(0, 3).Draw(t, "lift") == 0 {
		leaf := rapid.Uint64Range(4, uint64(len(network.log))).Draw(t, "leaf")
		return newLiftItem(ListingID{Leaf: leaf, Item: rapid.Uint16Range(0, 2).Draw(t, "item")}, LiftReason(rapid.IntRange(0, 3).Draw(t, "reason")))
	}
	kind := rapid.SampledFrom([]Kind{KindPhone, KindIP, KindDomain}).Draw(t, "kind")
	r := reportOn(kind, rapid.Uint64Range(0, 2).Draw(t, "subject"), network.now)
	if kind == KindIP { // one token with several lengths, as an attacker may send
		r.item.Scope.Length = rapid.SampledFrom([]uint8{8, 24, 32}).Draw(t, "length")
	}
	r.item.Expiry = network.now - network.now%day + rapid.Int64Range(0, 3).Draw(t, "expiry")*20*day
	r.item.SourceDate = rapid.Int64Range(0, 3).Draw(t, "source_date")
	if rapid.Bool().Draw(t, "news") {
		r.item.SourceDate = network.now
	}
	r.item.Level = Level(rapid.IntRange(1, 4).Draw(t, "level"))
	r.body.Note = rapid.SampledFrom([]string{"", "a"}).Draw(t, "note")
	r.item.Origin = rapid.SampledFrom([]Origin{r.item.Origin, r.item.Origin, OriginNamed(OriginAuthority, "a"),
		OriginNamed(OriginAuthority, "b"), OriginNamed(OriginOwn, "c")}).Draw(t, "origin")
	if rapid.IntRange(0, 2).Draw(t, "endangers prepayments") == 0 {
		r.item.Code, r.body.Tier = 9, Tier(rapid.IntRange(1, 2).Draw(t, "tier"))
	}
	r.body.Review = rapid.SampledFrom([]int64{0, network.now, network.now + day}).Draw(t, "review")
	return r.itemAndBody(network.t)
}

// drawExtraIdentifier draws one more identifier for the report before it.
func drawExtraIdentifier(t *rapid.T, network *testNetwork, kind Kind) (Item, Body) {
	r := reportOn(kind, rapid.Uint64Range(0, 2).Draw(t, "also subject"), network.now)
	r.item.Op, r.body.Note = ItemAddIdentifier, rapid.SampledFrom([]string{"", "a"}).Draw(t, "also note")
	return r.itemAndBody(network.t)
}

func TestRandomHistoryKeepsTheStateConsistent(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := runRandomHistory(rt)
		actualScopeCounts := map[Scope]uint64{}
		listingCount, indexEntryCount, measureCount := 0, 0, 0
		for _, l := range network.state.listings() {
			if l.Item.Scope.Family != FamilyNone {
				actualScopeCounts[l.Item.Scope]++
			}
			body := network.state.bodies[l.Rev]
			if !l.MatchesBody(&body) {
				rt.Fatalf("listing %s does not have the body that it commits to", l.ID)
			}
			content, err := DecodeListingBody(body.Data)
			if err != nil || !slices.Contains(network.state.index[l.indexKey(content.Token)], l.ID) {
				rt.Fatalf("listing %s is not indexed under its token: %v", l.ID, err)
			}
			listingCount++
			recordedMeasures := CountsByMeasure{}
			// A measure is an action that an institution took because of a listing. l.Taken counts the
			// measures, and Takers returns the institutions.
			reporters, err := network.state.Takers(l.ID, l.Taken.Total())
			if err != nil {
				rt.Fatal(err)
			}
			for _, reporter := range reporters {
				measure := &MeasureRecord{Target: l.ID, Reporter: reporter}
				if err := readRecord(network.state.records[string(measure.key())], measure.read); err != nil {
					rt.Fatal(err)
				}
				recordedMeasures[measure.Action]++
			}
			if recordedMeasures != l.Taken {
				rt.Fatalf("listing %s counts the measures %v, but the records add up to %v", l.ID, l.Taken, recordedMeasures)
			}
			measureCount += len(reporters)
		}
		if measureCount != network.state.count(TableActs) {
			rt.Fatalf("the listings count %d measures, but %d are stored", measureCount, network.state.count(TableActs))
		}
		for _, ids := range network.state.index {
			indexEntryCount += len(ids)
		}
		table, err := LoadScopes(network.state)
		if err != nil {
			rt.Fatal(err)
		}
		storedScopeCounts := map[Scope]uint64{}
		for _, c := range table.Counts {
			storedScopeCounts[c.Scope] = c.Listings
		}
		if !maps.Equal(storedScopeCounts, actualScopeCounts) {
			rt.Fatalf("the scopes are counted as %v and are %v", storedScopeCounts, actualScopeCounts)
		}
		if indexEntryCount != listingCount || len(network.state.bodies) != listingCount+network.countEarlierBodies()+network.state.count(TableRuleSets)+network.state.count(TableProtections)+network.state.count(TableTextRecords) {
			rt.Fatalf("%d listings, %d links, %d bodies", listingCount, indexEntryCount, len(network.state.bodies))
		}
		for key, value := range network.state.records {
			if due, err := DueOf([]byte(key), value); err != nil || due != network.state.dues[key] {
				rt.Fatalf("record %x: DueOf = %d, %v; want the stored removal time %d", key, due, err, network.state.dues[key])
			}
			if network.state.recordMultiset[key+string(value)] != 1 {
				rt.Fatalf("record %x is counted %d times, want 1", key, network.state.recordMultiset[key+string(value)])
			}
		}
		if len(network.state.recordMultiset) != len(network.state.records) {
			rt.Fatal("some counted records do not exist")
		}
	})
}

// countEarlierBodies counts the bodies that are kept for earlier versions of listings.
func (network *testNetwork) countEarlierBodies() (bodies int) {
	for key, value := range network.state.records {
		if key[0] == TableEarlierVersions && EarlierVersionHasWords(value) { // the version has a body
			bodies++
		}
	}
	return bodies
}

func TestTokenHasOneCurrentListing(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := runRandomHistory(rt)
		for key, ids := range network.state.index {
			currentCount := 0
			for _, id := range ids {
				if !network.listing(id).StateAt(network.now).Terminal() {
					currentCount++
				}
			}
			if currentCount > 1 {
				rt.Fatalf("got %d current listings of %v, want at most 1", currentCount, key)
			}
		}
	})
}

// replay applies the ledger again, erasing the bodies for which keepBody returns false.
func (network *testNetwork) replay(t rapid.TB, useRecordedOutcomes bool, keepBody func(i int, id ItemID) bool) *memState {
	st := newMemState()
	for n, h := range network.log {
		l, err := DecodeLeaf(h.leaf.Encode())
		if err != nil {
			t.Fatal(err)
		}
		bodies := slices.Clone(h.bodies)
		for i := range bodies {
			if !keepBody(i, ItemID{Leaf: uint64(n), Item: uint16(i)}) {
				bodies[i] = Body{}
			}
		}
		e := &Entry{At: l.At, Proposer: l.Proposer, Signed: &Signed{Header: l.Header, Signatures: l.Signatures, Bodies: bodies}}
		outcomes := l.Outcomes
		if !useRecordedOutcomes {
			outcomes = nil
		}
		res, err := stepWithFaults(t, st, e, uint64(n), outcomes)
		if err != nil || !res.Leaf || refusalKindOf(res) != l.Refusal || !reflect.DeepEqual(append([]Outcome{}, res.Outcomes...), l.Outcomes) {
			t.Fatalf("leaf %d: %v, %+v; the ledger says %s, %+v", n, err, res, l.Refusal, l.Outcomes)
		}
		if st.digest() != h.state {
			t.Fatalf("leaf %d: the replay has another state", n)
		}
	}
	for key, ids := range st.index {
		for _, id := range ids {
			if l, err := LoadListing(st, id); err != nil || l == nil || st.bodies[l.Rev].Data == nil {
				t.Fatalf("the index holds %v of listing %s, whose body is gone: %v", key, id, err)
			}
		}
	}
	return st
}

func TestAReplayGivesTheSameStateAtEachLeaf(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := runRandomHistory(rt)
		all := func(int, ItemID) bool { return true }
		for _, useRecordedOutcomes := range []bool{false, true} {
			again := network.replay(rt, useRecordedOutcomes, all)
			if !reflect.DeepEqual(again.index, network.state.index) || !reflect.DeepEqual(again.bodies, network.state.bodies) || !slices.Equal(again.byDue, network.state.byDue) {
				rt.Fatal("index, bodies or due times are not the same")
			}
		}
	})
}

func TestReplayAcceptsErasedBodies(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := runRandomHistory(rt)
		network.replay(rt, true, func(int, ItemID) bool { return false })
		network.replay(rt, true, func(_ int, id ItemID) bool { _, kept := network.state.bodies[id]; return kept })
		network.replay(rt, true, func(int, ItemID) bool { return rapid.Bool().Draw(rt, "left") })
	})
}

// If a ledger has a false outcome for an item without a body, the replay must differ at this leaf,
// in the outcome or in the state.
func TestReplayFindsAFalseOutcomeOfAnErasedItem(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := runRandomHistory(rt)
		st := newMemState()
		for n, h := range network.log {
			outcomes := append([]Outcome{}, h.leaf.Outcomes...)
			lie := len(outcomes) > 0 && rapid.Bool().Draw(rt, "lie")
			if lie {
				i := rapid.IntRange(0, len(outcomes)-1).Draw(rt, "item")
				outcomes[i] = Outcome{Status: Status(rapid.IntRange(0, int(statusCount)).Draw(rt, "status")),
					Target: ListingID{Leaf: rapid.Uint64Range(0, uint64(n)).Draw(rt, "target")}, Refusal: BadField}
				lie = !bytes.Equal(outcomes[i].appendTo(nil), h.leaf.Outcomes[i].appendTo(nil))
			}
			if rapid.Bool().Draw(rt, "too few") && len(outcomes) > 0 {
				outcomes, lie = outcomes[:len(outcomes)-1], true
			}
			e := &Entry{At: h.leaf.At, Proposer: h.leaf.Proposer, Signed: &Signed{Header: h.leaf.Header,
				Signatures: h.leaf.Signatures, Bodies: make([]Body, len(h.bodies))}}
			res, err := Step(st, e, uint64(n), outcomes)
			if err != nil {
				rt.Fatalf("leaf %d: %v", n, err)
			}
			if lie {
				if bytes.Equal(appendOutcomes(nil, res.Outcomes), appendOutcomes(nil, outcomes)) && st.digest() == h.state {
					rt.Fatalf("leaf %d: the replay accepted the false outcomes %+v in place of %+v", n, outcomes, h.leaf.Outcomes)
				}
				return
			}
		}
	})
}
