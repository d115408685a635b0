package risk

import (
	"fmt"
	"slices"
	"testing"
)

// newApplication returns an application that the applicant has also signed.
func (network *testNetwork) newApplication(name string) *Command {
	key := actorNamed("spare", "1", "2", "3")
	// newPermittedCommand needs the applicant "comer", whose key must differ from that of "new".
	if name == "comer" {
		key.keys = key.keys[2:]
	}
	p := &RecordApplication{Reporter: idNamed(name), Role: RoleMember, Keys: []PublicKey{publicOf(key.keys[0])}}
	c := network.command(hub, 1, p)
	c.Signers = append(c.Signers, Signer{Reporter: p.Reporter, Key: p.Keys[0].ID(), Algorithm: Ed25519})
	return c
}

// newProtocol2Network returns a network under protocol 2.
func newProtocol2Network(t *testing.T) *testNetwork {
	network := newTestNetwork(t)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 2}), nil)
	return network
}

var allStages = []Stage{StageApplied, StageVetted, StageSandbox, StageShadow, StageSigned, StageLive, StageQuarantined, StageSuspended, StageExited}

// admitAtStage admits a new institution and takes it through the permitted moves to the given stage.
func (network *testNetwork) admitAtStage(stage Stage) actor {
	network.t.Helper()
	network.mustAccept(network.newApplication("new"), nil)
	specialPaths := map[Stage][]Stage{StageApplied: nil, StageQuarantined: append(slices.Clone(allStages[1:6]), StageQuarantined),
		StageSuspended: {StageSuspended}, StageExited: {StageSuspended, StageExited}}
	steps, hasSpecialPath := specialPaths[stage]
	if !hasSpecialPath {
		steps = allStages[1 : slices.Index(allStages, stage)+1]
	}
	for _, to := range steps {
		network.mustAccept(network.command(hub, 2, newStageChange(to)), nil)
	}
	return actor{id: idNamed("new"), keys: actorNamed("spare", "1").keys}
}

// newStageChange returns a valid command that moves the institution "new" to a stage.
func newStageChange(to Stage) *ChangeStage {
	p := &ChangeStage{Reporter: idNamed("new"), To: to, Comment: "as agreed"}
	switch to {
	case StageShadow:
		p.Proof = Hash{1}
	case StageSigned:
		p.Purposes, p.Size, p.Root = PurposeScreening, 7, Hash{2}
	}
	return p
}

// The test tries every move from every stage. Only the moves in the table are accepted, and no move
// leads out of a terminal stage.
func TestEveryMoveBetweenStages(t *testing.T) {
	allowedTargets := map[Stage]string{
		StageApplied: "vetted suspended", StageVetted: "sandbox suspended", StageSandbox: "shadow suspended",
		StageShadow: "signed suspended", StageSigned: "live suspended", StageLive: "quarantined suspended",
		StageQuarantined: "live suspended", StageSuspended: "exited", StageExited: "",
	}
	for _, from := range allStages {
		var reachedStages []string
		for _, to := range allStages {
			network := newProtocol2Network(t)
			network.admitAtStage(from)
			before := network.state.clone()
			res := network.signAndApply(network.command(hub, 2, newStageChange(to)), nil)
			if res.Refusal == nil {
				reachedStages = append(reachedStages, to.String())
				if inst, err := LoadInstitution(network.state, idNamed("new")); err != nil || inst.Stage != to {
					t.Errorf("%s to %s leaves %+v, %v", from, to, inst, err)
				}
				continue
			}
			want := BadField
			switch {
			case from == to:
				want = NothingToDo
			case from == StageExited:
				want = Ended
			}
			if res.Refusal.Kind != want {
				t.Errorf("%s to %s: %v, want %s", from, to, res.Refusal, want)
			}
			// A refused command may change nothing but the record of its outcome.
			checkStateChange(t, before, network.state, res)
		}
		slices.Sort(reachedStages)
		if got, want := fmt.Sprint(reachedStages), fmt.Sprint(sortedStageNames(allowedTargets[from])); got != want {
			t.Errorf("from %s: want moves to %s, got %s", from, want, got)
		}
	}
}

func sortedStageNames(text string) []string {
	var words []string
	for _, s := range allStages {
		if slices.Contains(splitWords(text), s.String()) {
			words = append(words, s.String())
		}
	}
	slices.Sort(words)
	return words
}

func splitWords(text string) (words []string) {
	for len(text) > 0 {
		word := text
		for i := range len(text) {
			if text[i] == ' ' {
				word = text[:i]
				break
			}
		}
		words = append(words, word)
		text = text[min(len(text), len(word)+1):]
	}
	return words
}

// Moves with serious consequences, such as going live or being suspended, need two hub keys. The
// other moves need only one.
func TestGraveMovesNeedTwoHubKeys(t *testing.T) {
	for _, c := range []struct{ from, to Stage }{{StageShadow, StageSigned}, {StageSigned, StageLive}, {StageQuarantined, StageLive},
		{StageLive, StageSuspended}, {StageSuspended, StageExited}} {
		network := newProtocol2Network(t)
		network.admitAtStage(c.from)
		network.mustRefuse(network.command(hub, 1, newStageChange(c.to)), nil, NeedsCosigner)
		network.mustAccept(network.command(hub, 2, newStageChange(c.to)), nil)
	}
	for _, c := range []struct{ from, to Stage }{{StageApplied, StageVetted}, {StageVetted, StageSandbox}, {StageSandbox, StageShadow}, {StageLive, StageQuarantined}} {
		network := newProtocol2Network(t)
		network.admitAtStage(c.from)
		network.mustAccept(network.command(hub, 1, newStageChange(c.to)), nil)
	}
}

// The test sends every kind of command in every stage, and verifies which ones are accepted.
func TestCommandsAllowedInEachStage(t *testing.T) {
	for _, stage := range allStages {
		for kind := CommandKind(2); kind < commandKindCount; kind++ {
			network := newTestNetwork(t)
			network.raiseProtocol(ProtocolVersion)
			who := network.admitAtStage(stage)
			params, items, bodies := newPermittedCommand(network, kind)
			switch p := params.(type) {
			case *AddKey:
				p.Reporter, p.Key = who.id, publicOf(keyNamed("spare 2"))
			case *RetireKey:
				p.Reporter, p.Key = who.id, publicOf(who.keys[0]).ID()
			}
			res := network.signAndApply(network.command(who, 1, params, items...), bodies)
			ownKey := kind == KindAddKey || kind == KindRetireKey
			allowed := (kind == KindListings || kind == KindEndImport) && (stage == StageLive || stage == StageQuarantined) || stage == StageLive && slices.Contains([]CommandKind{KindFeedback, KindComplain, KindAnswerComplaints, KindSetSealingKey, KindFindings, KindCloseDays, KindExtend, KindTestimony}, kind) ||
				ownKey && stage != StageSuspended && stage != StageExited ||
				kind == KindSetSealingKey && slices.Contains(allStages[:5], stage)
			if allowed != (res.Refusal == nil) || !allowed && res.Refusal.Kind != NotPermitted {
				t.Errorf("%s when %s: %v", kind, stage, res.Refusal)
			}
			if kind == KindListings && stage == StageQuarantined && (res.Outcomes[0].Status != Refused || res.Outcomes[0].Refusal != NotPermitted) {
				t.Errorf("report by a quarantined institution: got %v, want not_permitted", res.Outcomes[0])
			}
		}
	}
}

func TestQuarantinedInstitutionCanLiftItsListings(t *testing.T) {
	network := newProtocol2Network(t)
	who := network.admitAtStage(StageLive)
	res := network.publish(who, 1, reportOn(KindPhone, 1, network.now))
	id := ListingID{Leaf: uint64(len(network.log) - 1)}
	if res.Outcomes[0].Status != Created {
		t.Fatalf("report: got %v, want created", res.Outcomes[0])
	}
	network.mustAccept(network.command(hub, 1, newStageChange(StageQuarantined)), nil)
	item, body := newLiftItem(id, LiftWrongReport)
	if res := network.mustAccept(network.command(who, 1, &Listings{}, item), []Body{body}); res.Outcomes[0].Status != Lifted {
		t.Errorf("lift: got %v, want lifted", res.Outcomes[0])
	}
}

// When an institution is excluded, its listings stay in force, and the hub can lift them.
func TestListingsOutliveTheirReporter(t *testing.T) {
	for _, stages := range [][]Stage{{StageQuarantined}, {StageSuspended}, {StageSuspended, StageExited}} {
		network := newProtocol2Network(t)
		who := network.admitAtStage(StageLive)
		network.publish(who, 1, reportOn(KindPhone, 1, network.now))
		id := ListingID{Leaf: uint64(len(network.log) - 1)}
		for _, to := range stages {
			network.mustAccept(network.command(hub, 2, newStageChange(to)), nil)
		}
		if l, err := LoadListing(network.state, id); err != nil || l == nil || !l.ActiveAt(network.now) {
			t.Errorf("after %v the listing is %+v, %v", stages, l, err)
		}
		item, body := newLiftItem(id, LiftWrongReport)
		if res := network.mustAccept(network.command(hub, 1, &Listings{}, item), []Body{body}); res.Outcomes[0].Status != Lifted {
			t.Errorf("lift by the hub after %v: got %v, want lifted", stages, res.Outcomes[0])
		}
	}
}

// An institution can only be admitted with keys of its own.
func TestApplicationsAreSignedByTheApplicant(t *testing.T) {
	network := newProtocol2Network(t)
	c := network.newApplication("new")
	c.Signers = c.Signers[:1]
	network.mustRefuse(c, nil, NeedsCosigner)
	forged := network.newApplication("new")
	forged.Signers[1].Key = publicOf(acquirer.keys[0]).ID() // a key that is not in the application
	network.mustRefuse(forged, nil, UnknownKey)
	network.mustAccept(network.newApplication("new"), nil)
	network.mustRefuse(network.newApplication("new"), nil, AlreadyExists)
}

// The keys in an application can sign only this application, and only together with a key of the
// hub. Otherwise anybody could make up keys, and fill the ledger with refused commands in the names
// of others.
func TestKeysOfAnApplicationSignNothingElse(t *testing.T) {
	network := newProtocol2Network(t)
	before := network.state.digest()
	applicantOnly := network.newApplication("new")
	applicantOnly.Author, applicantOnly.Signers = idNamed("new"), applicantOnly.Signers[1:]
	posingAsHub := network.newApplication("new") // it names the hub as its author, but has no key of the hub
	posingAsHub.Params.(*RecordApplication).Reporter = hub.id
	posingAsHub.Signers = posingAsHub.Signers[1:]
	posingAsHub.Signers[0].Reporter = hub.id
	forgedCosigner := network.newApplication("new") // from a member, with a false second signature
	forgedCosigner.Params.(*RecordApplication).Reporter = wallet.id
	forgedCosigner.Author, forgedCosigner.Signers = acquirer.id, append(acquirer.signers(1), forgedCosigner.Signers[1])
	forgedCosigner.Signers[1].Reporter = wallet.id
	for name, c := range map[string]*Command{"signed only by the applicant": applicantOnly, "posing as the hub": posingAsHub, "with a forged cosigner": forgedCosigner} {
		if res := network.mustRefuse(c, nil, UnknownKey); res.Leaf || network.state.digest() != before {
			t.Errorf("application %s: the ledger or the state changed", name)
		}
		if _, err := Verify(network.state, network.sign(c, nil), network.now); err == nil {
			t.Errorf("application %s: Verify accepted it", name)
		}
	}
}

// Not even the hub can add a key for an institution that has left.
func TestInstitutionThatHasLeftCannotChangeKeys(t *testing.T) {
	network := newProtocol2Network(t)
	who := network.admitAtStage(StageExited)
	network.mustRefuse(network.command(hub, 2, &AddKey{Reporter: who.id, Key: publicOf(keyNamed("spare 2"))}), nil, Ended)
}

func TestMovesWithWrongFieldsAreRefused(t *testing.T) {
	for name, makeInvalid := range map[string]func(*ChangeStage){
		"a proof":                      func(p *ChangeStage) { p.Proof = Hash{1} },
		"a ledger size and root":       func(p *ChangeStage) { p.Size, p.Root = 3, Hash{1} },
		"a ledger size without a root": func(p *ChangeStage) { p.Size = 3 },
		"purposes":                     func(p *ChangeStage) { p.Purposes = PurposeAML },
		"a line break":                 func(p *ChangeStage) { p.Comment = "a\nb" },
		"an unknown stage":             func(p *ChangeStage) { p.To = 77 },
	} {
		network := newProtocol2Network(t)
		network.admitAtStage(StageApplied)
		p := newStageChange(StageVetted)
		makeInvalid(p)
		if res := network.signAndApply(network.command(hub, 2, p), nil); res.Refusal == nil || res.Refusal.Kind != BadField {
			t.Errorf("%s: %v", name, res.Refusal)
		}
	}
	for _, to := range []Stage{StageShadow, StageSigned} {
		network := newProtocol2Network(t)
		network.admitAtStage(to - 1)
		network.mustRefuse(network.command(hub, 2, &ChangeStage{Reporter: idNamed("new"), To: to}), nil, BadField)
	}
}

// Releases that support only protocol 1 do not recognise these commands. Newer releases must
// therefore ignore them too while the network is at protocol 1.
func TestProtocol1IgnoresCommandsOfAdmission(t *testing.T) {
	network := newTestNetwork(t)
	before := network.state.digest()
	for _, c := range []*Command{network.newApplication("new"), network.command(hub, 2, newStageChange(StageVetted)), network.command(hub, 2, &RevokeCertificate{Fingerprint: Hash{1}})} {
		if res := network.mustRefuse(c, nil, Malformed); res.Leaf || network.state.digest() != before {
			t.Errorf("a %s command changed the ledger or the state", c.Params.Kind())
		}
	}
	network.mustAccept(network.command(hub, 1, &Admit{Reporter: idNamed("old"), Role: RoleMember, Keys: []PublicKey{publicOf(keyNamed("spare 2"))}}), nil)
}

func TestACertificateIsRevokedOnce(t *testing.T) {
	network := newProtocol2Network(t)
	p := &RevokeCertificate{Fingerprint: Hash{4}, Reason: "stolen"}
	network.mustAccept(network.command(hub, 1, p), nil)
	network.mustRefuse(network.command(hub, 1, p), nil, NothingToDo)
	network.mustRefuse(network.command(hub, 1, &RevokeCertificate{}), nil, BadField)
	network.mustRefuse(network.command(hub, 1, &RevokeCertificate{Fingerprint: Hash{5}, Reason: "a\nb"}), nil, BadField)
	raw, err := network.state.Record((&Revocation{Fingerprint: p.Fingerprint}).key())
	if r, decodeErr := ReadRevocation((&Revocation{Fingerprint: p.Fingerprint}).key(), raw); err != nil || decodeErr != nil || r.At == 0 || r.Reason != "stolen" {
		t.Errorf("the record is %+v, %v, %v", r, err, decodeErr)
	}
}
