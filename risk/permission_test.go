package risk

import (
	"errors"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// newPreparedNetwork returns a network in which each kind of command can be accepted. It has a
// voter and another node, two rule sets of which the second is active, two token epochs, a retired
// key of the acquirer, and a policy that the hub has set.
func newPreparedNetwork(t rapid.TB) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	network.mustAccept(network.newApplication("comer"), nil) // an applicant, for ChangeStage
	for i, suffrage := range []Suffrage{Voter, NonVoter} {
		network.mustAccept(network.command(hub, 1, newNodeRecord(i, suffrage)), nil)
	}
	for i := range 2 {
		source := []byte{'v', byte(i)}
		publishRules(network, source)
		network.mustAccept(network.command(hub, 2, &ActivateRules{Version: uint32(i + 1)}), nil)
	}
	network.mustAccept(network.command(hub, 2, &OpenEpoch{Epoch: 2, Commitment: Hash{2}}), nil)
	network.mustAccept(network.command(acquirer, 1, &RetireKey{Reporter: acquirer.id, Key: publicOf(acquirer.keys[1]).ID()}), nil)
	network.mustAccept(network.directoryCommand(false, institutionCode(KindsWithCodes, "0102")), nil)
	network.mustAccept(network.command(hub, 2, &SetPolicy{Policy: samplePolicy()}), nil)
	network.publish(wallet, 1, reportOn(KindPhone, 2, network.now))
	return network
}

func newNodeRecord(i int, suffrage Suffrage) *NodeRecord {
	return &NodeRecord{Node: ID{1, 15: byte(i)}, Name: "n", Institution: "i", Raft: "r", API: "a", HTTP: "h",
		Suffrage: suffrage, LogKey: publicOf(keyNamed("log"))}
}

func publishRules(network *testNetwork, source []byte) Result {
	network.t.Helper()
	body := bodyOf(source)
	return network.mustAccept(network.command(hub, 1, &PublishRules{Hash: sha(source)}, Item{Op: ItemDocument, Commitment: body.Commit()}), []Body{body})
}

// newPermittedCommand returns the parts of a command. The network of newPreparedNetwork accepts it
// from an author with permission.
func newPermittedCommand(network *testNetwork, kind CommandKind) (Params, []Item, []Body) {
	spare := publicOf(keyNamed("spare 1"))
	switch kind {
	case KindFoundNetwork:
		return foundingParams(), nil, nil
	case KindAdmit:
		return &Admit{Reporter: idNamed("new"), Role: RoleMember, Keys: []PublicKey{spare}}, nil, nil
	case KindAddKey:
		return &AddKey{Reporter: acquirer.id, Key: spare}, nil, nil
	case KindRetireKey:
		return &RetireKey{Reporter: acquirer.id, Key: publicOf(acquirer.keys[0]).ID()}, nil, nil
	case KindPutNode:
		return newNodeRecord(2, Voter), nil, nil
	case KindRemoveNode:
		return &RemoveNode{Node: newNodeRecord(1, NonVoter).Node}, nil, nil
	case KindListings:
		item, body := reportOn(KindPhone, 1, network.now).itemAndBody(network.t)
		return &Listings{}, []Item{item}, []Body{body}
	case KindPublishRules:
		body := bodyOf([]byte("v3"))
		return &PublishRules{Hash: sha(body.Data)}, []Item{{Op: ItemDocument, Commitment: body.Commit()}}, []Body{body}
	case KindActivateRules:
		return &ActivateRules{Version: 1}, nil, nil
	case KindRollbackRules:
		return &RollbackRules{From: 2}, nil, nil
	case KindOpenEpoch:
		return &OpenEpoch{Epoch: 3, Commitment: Hash{3}}, nil, nil
	case KindCloseEpoch:
		return &CloseEpoch{Epoch: 1}, nil, nil
	case KindRaiseProtocol:
		return &RaiseProtocol{Version: ProtocolVersion + 1}, nil, nil
	case KindRecordApplication:
		return network.newApplication("new").Params, nil, nil
	case KindChangeStage:
		return &ChangeStage{Reporter: idNamed("comer"), To: StageVetted}, nil, nil
	case KindRevokeCertificate:
		return &RevokeCertificate{Fingerprint: Hash{3}}, nil, nil
	case KindSetMaxLifetimes:
		return &SetMaxLifetimes{Lives: []MaxLifetime{{Code: 4, Days: 180}}}, nil, nil
	case KindFeedback:
		return &Feedback{Acts: []Act{{Target: ListingID{Leaf: uint64(len(network.log) - 1)}, Action: HoldFunds}}}, nil, nil
	case KindProtect:
		item, body := newProtection(KindPhone, 3, network.now+day)
		return &Protect{}, []Item{item}, []Body{body}
	case KindSetInstitutionCodes:
		change := sampleCodes()
		change.Version = 2 // the next version of the directory
		return &SetInstitutionCodes{Change: change}, nil, nil
	case KindRestoreRules:
		return &RestoreRules{From: 2, To: 1}, nil, nil
	case KindSwitchRule:
		return &SwitchRule{Version: 2, Rule: "night-large", Millis: hour}, nil, nil
	case KindReplaceHubKeys:
		return newReplacementForOneNode(network), nil, nil
	case KindSetPolicy:
		p := samplePolicy()
		p.Version = 2
		return &SetPolicy{Policy: p}, nil, nil
	case KindResetTime:
		return &ResetTime{Time: network.now - minute}, nil, nil
	default:
		return newLaterPermittedCommand(network, kind)
	}
}

// newLaterPermittedCommand does the same for commands that came with protocol 6 or later.
func newLaterPermittedCommand(network *testNetwork, kind CommandKind) (Params, []Item, []Body) {
	switch kind {
	case KindComplain:
		params, items, bodies := newComplaint(ListingID{Leaf: uint64(len(network.log) - 1)}, "new", WrongFacts)
		return params, items, bodies
	case KindAnswerComplaints:
		return &AnswerComplaints{Answers: []ComplaintAnswer{{Complaint: idNamed("none"), Act: Cancel}}}, emptyTexts(1), []Body{bodyOf(nil)}
	case KindSetSealingKey:
		return &SetSealingKey{Algorithm: HPKE1, Public: make([]byte, 32)}, nil, nil
	case KindTestimony:
		return &Testimony{Statements: []WitnessStatement{{Target: ListingID{Leaf: 1}}}}, nil, nil
	case KindFindings:
		return &Findings{List: []Finding{{Target: ListingID{Leaf: 1}, Result: FoundCorrect}}}, nil, nil
	case KindUndo:
		return &Undo{Reporter: acquirer.id, From: 1, To: uint64(len(network.log)), Listings: []ListingID{{Leaf: 1}}}, nil, nil
	case KindExtend:
		return &Extend{Size: 1, Expiry: network.now + day, Listings: []ListingID{{Leaf: 1}}}, nil, nil
	case KindSetRulesStage:
		return &SetRulesStage{Version: 1, Stage: RulesInShadow}, nil, nil
	case KindRollbackPolicy:
		return &RollbackPolicy{From: 1}, nil, nil
	case KindSetPurposes:
		return &SetPurposes{Reporter: acquirer.id, From: AllPurposes, To: PurposeAML}, nil, nil
	case KindEndImport:
		return &EndImport{Import: ID{1}}, nil, nil
	case KindStrikeErrors:
		network.lift(hub, network.reportMany(acquirer, 9000, 9001)[0], LiftWrongReport)
		return &StrikeErrors{Reporter: acquirer.id, Count: 1}, nil, nil
	case KindErase:
		return &Erase{Listings: []ListingID{{Leaf: 1}}}, nil, nil
	case KindSetHolidays:
		return &SetHolidays{Periods: []Holiday{{network.now, network.now + 7*day}}}, nil, nil
	case KindSetProducts:
		return &SetProducts{Products: []Product{{"mini", "Mini program", "小程序"}}}, nil, nil
	case KindCloseDays:
		return &CloseDays{Days: []DayCommitment{{DayNumber(time.UnixMilli(network.now).UTC().Format(time.DateOnly)), 1, Hash{1}}}}, nil, nil
	case KindPermits:
		return &Permits{Changes: []PermitChange{{"app", "0102", GrantPermit, network.now + day, 0}}}, nil, nil
	default:
		network.t.Fatalf("the test has no example of a permitted %s command", kind)
		return nil, nil, nil
	}
}

// resultsByAuthor has the result of a command for six authors: the hub with a quorum of its keys,
// the hub with one key, the acquirer, an auditor, an unknown author, and the acquirer with its
// retired key.
var resultsByAuthor = map[CommandKind][6]Refusal{
	KindFoundNetwork:  {AlreadyExists, AlreadyExists, AlreadyExists, AlreadyExists, UnknownKey, KeyRetired},
	KindAdmit:         {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindAddKey:        {Accepted, NeedsCosigner, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindRetireKey:     {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindPutNode:       {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindRemoveNode:    {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindListings:      {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindPublishRules:  {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindActivateRules: {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindRollbackRules: {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindOpenEpoch:     {TooMany, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindCloseEpoch:    {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindRaiseProtocol: {Unsupported, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindResetTime:     {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},

	KindRecordApplication: {NeedsCosigner, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired}, // the applicant must sign too
	KindChangeStage:       {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindRevokeCertificate: {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindSetMaxLifetimes:   {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindFeedback:          {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindProtect:           {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindSetPolicy:         {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},

	KindSetInstitutionCodes: {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindReplaceHubKeys:      {BadField, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired}, // only the new keys may sign

	KindRestoreRules: {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindSwitchRule:   {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},

	KindComplain:         {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindAnswerComplaints: {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindSetHolidays:      {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindErase:            {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindFindings:         {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindSetSealingKey:    {Accepted, Accepted, Accepted, Accepted, UnknownKey, KeyRetired},

	KindUndo:           {Accepted, NeedsCosigner, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindExtend:         {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindSetRulesStage:  {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindRollbackPolicy: {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindSetPurposes:    {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},

	KindEndImport:    {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
	KindStrikeErrors: {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindTestimony:    {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},

	KindSetProducts: {Accepted, NeedsCosigner, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindPermits:     {Accepted, Accepted, NotPermitted, NotPermitted, UnknownKey, KeyRetired},
	KindCloseDays:   {Accepted, Accepted, Accepted, NotPermitted, UnknownKey, KeyRetired},
}

func TestWhoMaySendWhat(t *testing.T) {
	retired := actor{id: acquirer.id, keys: acquirer.keys[1:]}
	authors := []struct {
		name string
		actor
		keys int
	}{{"hub with a quorum", hub, 2}, {"hub with one key", hub, 1}, {"member", acquirer, 1}, {"auditor", auditor, 1},
		{"unknown", nobody, 1}, {"retired key", retired, 1}}
	for kind := CommandKind(1); kind < commandKindCount; kind++ {
		want, ok := resultsByAuthor[kind]
		if !ok {
			t.Fatalf("the table does not say who may send a %s command", kind)
		}
		for i, author := range authors {
			t.Run(kind.String()+" by "+author.name, func(t *testing.T) {
				network := newPreparedNetwork(t)
				params, items, bodies := newPermittedCommand(network, kind)
				before := network.state.clone()
				e := network.entry(network.sign(network.command(author.actor, author.keys, params, items...), bodies))
				res, err := Step(network.state, e, uint64(len(network.log)), nil)
				if want[i] == Unsupported {
					if tooOld, ok := errors.AsType[*TooOldError](err); !ok || tooOld.Version != ProtocolVersion+1 || network.state.digest() != before.digest() {
						t.Fatalf("a newer protocol must stop the node before it writes; got %v, %v", res, err)
					}
					return
				}
				if err != nil || refusalKindOf(res) != want[i] {
					t.Fatalf("got %s (%v), %v; want %s", refusalKindOf(res), res.Refusal, err, want[i])
				}
				checkStateChange(t, before, network.state, res)
			})
		}
	}
}

// checkStateChange compares the state before and after a command. A command that gets no ledger
// entry (leaf) must change nothing. A refused command that gets one may only record its outcome.
func checkStateChange(t *testing.T, before, after *memState, res Result) {
	t.Helper()
	leaf := res.Refusal == nil || res.Refusal.Kind != UnknownKey && res.Command.Params.Kind() != KindResetTime
	if res.Leaf != leaf {
		t.Errorf("leaf is %t, want %t", res.Leaf, leaf)
	}
	if !leaf && after.digest() != before.digest() {
		t.Error("a command without a ledger entry changed the state")
	}
	if leaf && res.Refusal != nil {
		delete(after.records, string((&CommandOutcome{ID: res.ID}).key()))
		if after.digest() != before.digest() {
			t.Error("a refused command changed more than the record of its outcome")
		}
	}
}

func TestOneHubKeyCannotMakeItselfAQuorum(t *testing.T) {
	spare := publicOf(keyNamed("spare 1"))
	add := &AddKey{Reporter: hub.id, Key: spare}
	retire := &RetireKey{Reporter: hub.id, Key: publicOf(hub.keys[2]).ID()}
	for _, params := range []Params{add, retire} {
		network := newTestNetwork(t)
		network.mustRefuse(network.command(hub, 1, params), nil, NeedsCosigner)
		network.mustRefuse(network.command(acquirer, 1, params), nil, NotPermitted)
		network.mustAccept(network.command(hub, 2, params), nil)
	}
}

func TestOnlyHubKeysCountForTheQuorum(t *testing.T) {
	network := newTestNetwork(t)
	c := network.command(hub, 1, &OpenEpoch{Epoch: 2})
	c.Signers = append(c.Signers, acquirer.signers(1)...)
	network.mustRefuse(c, nil, NeedsCosigner)
}

func TestTheHubKeepsAQuorumOfKeys(t *testing.T) {
	network := newTestNetwork(t)
	network.mustAccept(network.command(hub, 2, &RetireKey{Reporter: hub.id, Key: publicOf(hub.keys[2]).ID(), At: network.now + day}), nil)
	network.mustRefuse(network.command(hub, 2, &RetireKey{Reporter: hub.id, Key: publicOf(hub.keys[1]).ID()}), nil, NotPermitted)
	network.mustAccept(network.command(hub, 2, &AddKey{Reporter: hub.id, Key: publicOf(keyNamed("spare 1"))}), nil)
	network.mustAccept(network.command(hub, 2, &RetireKey{Reporter: hub.id, Key: publicOf(hub.keys[1]).ID()}), nil)
	if inst, err := LoadInstitution(network.state, hub.id); err != nil || inst.Keys != 2 {
		t.Fatalf("the hub has %+v, %v", inst, err)
	}
}

func TestKeysRotateWithAnOverlap(t *testing.T) {
	network := newTestNetwork(t)
	old, fresh := acquirer.signers(1)[0], actor{id: acquirer.id, keys: acquirer.keys[1:]}
	end := network.now + hour
	network.mustAccept(network.command(acquirer, 1, &RetireKey{Reporter: acquirer.id, Key: old.Key, At: end}), nil)
	network.mustRefuse(network.command(acquirer, 1, &RetireKey{Reporter: acquirer.id, Key: old.Key, At: end + 1}), nil, NothingToDo)
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
	network.now = end - 1
	item, body := reportOn(KindPhone, 2, network.now).itemAndBody(t)
	network.mustRefuse(network.command(acquirer, 1, &Listings{}, item), []Body{body}, KeyRetired)
	network.mustAccept(network.command(fresh, 1, &Listings{}, item), []Body{body})
	network.mustRefuse(network.command(fresh, 1, &AddKey{Reporter: acquirer.id, Key: publicOf(acquirer.keys[0])}), nil, AlreadyExists)
	network.mustRefuse(network.command(fresh, 1, &RetireKey{Reporter: acquirer.id, Key: old.Key}), nil, NothingToDo)
	network.mustRefuse(network.command(fresh, 1, &RetireKey{Reporter: acquirer.id, Key: ID{9}}), nil, NotFound)
	for _, at := range []int64{-1, network.now + MaxRetireAheadMillis + 9} {
		network.mustRefuse(network.command(fresh, 1, &RetireKey{Reporter: acquirer.id, Key: fresh.signers(1)[0].Key, At: at}), nil, BadField)
	}
}

func TestAnInstitutionHasSixteenKeysAtMost(t *testing.T) {
	network := newTestNetwork(t)
	key := func(i int) PublicKey { return PublicKey{Algorithm: Ed25519, Bytes: [32]byte{1, byte(i)}} }
	for i := range MaxKeys - 2 {
		network.mustAccept(network.command(acquirer, 1, &AddKey{Reporter: acquirer.id, Key: key(i)}), nil)
	}
	network.mustRefuse(network.command(acquirer, 1, &AddKey{Reporter: acquirer.id, Key: key(99)}), nil, TooMany)
	network.mustAccept(network.command(acquirer, 1, &RetireKey{Reporter: acquirer.id, Key: key(0).ID()}), nil)
	network.mustAccept(network.command(acquirer, 1, &AddKey{Reporter: acquirer.id, Key: key(99)}), nil)
}

func TestInvalidAdmissionsAreRefused(t *testing.T) {
	keys := []PublicKey{publicOf(keyNamed("spare 1"))}
	for name, c := range map[string]struct {
		params *Admit
		want   Refusal
	}{
		"twice":            {&Admit{Reporter: acquirer.id, Role: RoleMember, Keys: keys}, AlreadyExists},
		"as a second hub":  {&Admit{Reporter: ID{1}, Role: RoleHub, Keys: keys}, BadField},
		"in no role":       {&Admit{Reporter: ID{1}, Keys: keys}, BadField},
		"under no id":      {&Admit{Role: RoleMember, Keys: keys}, BadField},
		"with a key twice": {&Admit{Reporter: ID{1}, Role: RoleMember, Keys: slices.Repeat(keys, 2)}, BadField},
	} {
		t.Run(name, func(t *testing.T) {
			network := newTestNetwork(t)
			network.mustRefuse(network.command(hub, 1, c.params), nil, c.want)
		})
	}
}

func TestInvalidFoundingsAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Command, *FoundNetwork)
		want   Refusal
	}{
		"a network without a name": {func(_ *Command, p *FoundNetwork) { p.Name = "" }, BadField},
		"a name on two lines":      {func(_ *Command, p *FoundNetwork) { p.Name = "a\nb" }, BadField},
		"a log without an origin":  {func(_ *Command, p *FoundNetwork) { p.Origin = "" }, BadField},
		"an origin on two lines":   {func(_ *Command, p *FoundNetwork) { p.Origin = "a\nb" }, BadField},
		"an origin with a plus":    {func(_ *Command, p *FoundNetwork) { p.Origin = "a+b" }, BadField},
		"a hub of no id": {func(c *Command, _ *FoundNetwork) {
			c.Author, c.Signers[0].Reporter, c.Signers[1].Reporter = ID{}, ID{}, ID{}
		}, BadField},
		"no protocol":                      {func(_ *Command, p *FoundNetwork) { p.Protocol = 0 }, Unsupported},
		"a future protocol":                {func(_ *Command, p *FoundNetwork) { p.Protocol = ProtocolVersion + 1 }, Unsupported},
		"no threshold":                     {func(_ *Command, p *FoundNetwork) { p.Threshold = 0 }, BadField},
		"a threshold beyond the keys":      {func(_ *Command, p *FoundNetwork) { p.Threshold = 4 }, BadField},
		"fewer signatures than it needs":   {func(_ *Command, p *FoundNetwork) { p.Threshold = 3 }, NeedsCosigner},
		"a key given twice":                {func(_ *Command, p *FoundNetwork) { p.HubKeys[2] = p.HubKeys[0] }, BadField},
		"a signer of another institution":  {func(c *Command, _ *FoundNetwork) { c.Signers[1].Reporter = acquirer.id }, BadField},
		"a key that is not the hub's":      {func(c *Command, _ *FoundNetwork) { c.Signers[1].Key = acquirer.signers(1)[0].Key }, UnknownKey},
		"a network id that is already set": {func(c *Command, _ *FoundNetwork) { c.Network = Hash{1} }, WrongNetwork},
	} {
		t.Run(name, func(t *testing.T) {
			network := &testNetwork{t: t, state: newMemState(), now: foundingTime}
			p := foundingParams()
			command := network.command(hub, 2, p)
			c.change(command, p)
			if res := network.mustRefuse(command, nil, c.want); res.Leaf || len(network.state.records) != 0 {
				t.Fatalf("a founding that failed left %d records, leaf %t", len(network.state.records), res.Leaf)
			}
		})
	}
}

// CommandPermissions is only for display. It must match the permissions that the network enforces.
func TestTableOfAuthorsMatchesThePermissions(t *testing.T) {
	specialCases := map[CommandKind]bool{KindAddKey: true, KindRecordApplication: true, KindUndo: true} // explained below the displayed table
	for _, a := range CommandPermissions() {
		one := resultsByAuthor[a.Kind][1] // the result with one hub key
		if always := a.Quorum && len(a.To) == 0; always != (one == NeedsCosigner) && !specialCases[a.Kind] {
			t.Errorf("%s: the table has Quorum = %v, but the result with one hub key is %s", a.Kind, a.Quorum, one)
		}
	}
	for _, row := range Stages() {
		if len(row.May) == 0 != (row.Stage == StageSuspended || row.Stage == StageExited) || len(row.Ways) == 0 != (row.Stage == StageExited) {
			t.Errorf("the table has %+v", row)
		}
	}
}
