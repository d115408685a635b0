package risk

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

// newNetworkWithCodes returns a network whose directory of institution codes has the acquirers 0102
// and 0103, and the bank 0104.
func newNetworkWithCodes(t *testing.T) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	network.mustAccept(network.directoryCommand(false, institutionCode(KindsWithCodes, "0102", "嘉联"), institutionCode(1<<KindMerchant, "0103"), institutionCode(1<<KindAccount, "0104")), nil)
	return network
}

// sendPermitAct sends one action on an acquirer's permission for the product "app".
func (network *testNetwork) sendPermitAct(author actor, code string, act PermitAct) Result {
	network.t.Helper()
	return network.signAndApply(network.command(author, 1, &Permits{Changes: []PermitChange{permitChange("app", code, act, network.now)}}), nil)
}

func permitChange(product, code string, act PermitAct, now int64) PermitChange {
	c := PermitChange{Product: product, Acquirer: code, Act: act}
	if act == GrantPermit {
		c.Until = now + 30*day
	} else {
		c.Reason = FraudTooHigh
	}
	return c
}

func (network *testNetwork) permitState(code string) PermitState {
	network.t.Helper()
	p, err := LoadPermit(network.state, "app", code)
	if err != nil {
		network.t.Fatal(err)
	}
	return p.StateAt(network.now)
}

// This test tries every action by every role in every state. The fields hub and members list the
// states after ask, grant, refuse and revoke, in that order. A "-" means that the action is not
// allowed.
//
// A member may ask for a permission, but it sends the request directly to the hub. So the ledger
// must refuse every Permits command from a member.
func TestPermitTransitions(t *testing.T) {
	table := []struct {
		state        PermitState
		prepare      func(network *testNetwork)
		hub, members string
	}{
		{PermitNone, func(*testNetwork) {}, "- granted refused -", "none - - -"},
		{PermitGranted, func(network *testNetwork) { network.sendPermitAct(hub, "0102", GrantPermit) }, "- granted granted revoked", "granted - - -"},
		{PermitRefused, func(network *testNetwork) { network.sendPermitAct(hub, "0102", RefusePermit) }, "- granted refused -", "refused - - -"},
		{PermitRevoked, func(network *testNetwork) {
			network.sendPermitAct(hub, "0102", GrantPermit)
			network.sendPermitAct(hub, "0102", RevokePermit)
		}, "- granted refused -", "revoked - - -"},
		{PermitExpired, func(network *testNetwork) { network.sendPermitAct(hub, "0102", GrantPermit); network.now += 31 * day }, "- granted refused -", "expired - - -"},
	}
	if len(table) != int(permitStateCount)-1 {
		t.Fatalf("the table has %d of %d states", len(table), permitStateCount-1)
	}
	for _, row := range table {
		for act := AskPermit; act < permitActCount; act++ {
			for role, want := range map[InstitutionRole]string{RoleHub: row.hub, RoleMember: row.members, RoleAuditor: "- - - -"} {
				want := strings.Fields(want)[act-1]
				t.Run(row.state.String()+": "+role.String()+" tries to "+act.String(), func(t *testing.T) {
					if next, isPossible := act.NextState(row.state, role); isPossible != (want != "-") || isPossible && next.String() != want {
						t.Errorf("PermitAct.NextState returns %s, %t; want %s", next, isPossible, want)
					}
					network := newNetworkWithCodes(t)
					if row.prepare(network); network.permitState("0102") != row.state {
						t.Fatalf("setup left the permission in state %s", network.permitState("0102"))
					}
					author := map[InstitutionRole]actor{RoleHub: hub, RoleMember: acquirer, RoleAuditor: auditor}[role]
					network.now += day
					res, state := network.sendPermitAct(author, "0102", act), network.permitState("0102")
					if accepted := role == RoleHub && want != "-"; accepted != (res.Refusal == nil) || accepted && state.String() != want || !accepted && state != row.state {
						t.Errorf("got state %s (refusal: %v), want %s", state, res.Refusal, want)
					}
				})
			}
		}
	}
}

// If the hub refuses an extension, the permission stays valid until it ends. Its state is then
// refused rather than expired.
func TestRefusedExtensionKeepsPermitUntilExpiry(t *testing.T) {
	network := newNetworkWithCodes(t)
	network.sendPermitAct(hub, "0102", GrantPermit)
	network.now += 29 * day
	network.sendPermitAct(hub, "0102", RefusePermit)
	if state := network.permitState("0102"); state != PermitGranted {
		t.Errorf("a day before the end: got %s, want granted", state)
	}
	network.now += 2 * day
	if state := network.permitState("0102"); state != PermitRefused {
		t.Errorf("a day after the end: got %s, want refused", state)
	}
}

func TestInvalidPermitChangesAreRefused(t *testing.T) {
	grant := func(change func(*PermitChange)) func(network *testNetwork) []PermitChange {
		return func(network *testNetwork) []PermitChange {
			c := permitChange("app", "0102", GrantPermit, network.now)
			change(&c)
			return []PermitChange{permitChange("app", "0103", GrantPermit, network.now), c}
		}
	}
	for name, c := range map[string]struct {
		changes  func(network *testNetwork) []PermitChange
		want     Refusal
		wantText string
	}{
		"an unknown product":            {grant(func(c *PermitChange) { c.Product = "apps" }), NotFound, "the products are app, pay_score, palm"},
		"an unknown code":               {grant(func(c *PermitChange) { c.Acquirer = "0999" }), NotFound, "institution code add"},
		"a merchant":                    {grant(func(c *PermitChange) { c.Acquirer = "0102/4711" }), NotFound, "no institution has the code"},
		"a reporting id":                {grant(func(c *PermitChange) { c.Acquirer = acquirer.id.String() }), NotFound, "no institution has the code"},
		"a bank":                        {grant(func(c *PermitChange) { c.Acquirer = "0104" }), NotFound, "for its merchants"},
		"another name of the acquirer":  {grant(func(c *PermitChange) { c.Acquirer = "嘉联" }), BadField, "an alias of 0102"},
		"an acquirer twice":             {grant(func(c *PermitChange) { c.Acquirer = "0103" }), BadField, "twice"},
		"until a past day":              {grant(func(c *PermitChange) { c.Until -= 31 * day }), BadExpiry, "in the future"},
		"for more than three years":     {grant(func(c *PermitChange) { c.Until += MaxPermitMillis }), BadExpiry, "three years"},
		"granted with a reason":         {grant(func(c *PermitChange) { c.Reason = NotOffered }), BadField, "reason"},
		"refused without a reason":      {grant(func(c *PermitChange) { c.Act, c.Until = RefusePermit, 0 }), BadField, "reason"},
		"refused for an unknown reason": {grant(func(c *PermitChange) { c.Act, c.Until, c.Reason = RefusePermit, 0, permitReasonCount }), BadField, "reason"},
		"refused until a date":          {grant(func(c *PermitChange) { c.Act, c.Reason = RefusePermit, NotOffered }), BadField, "until"},
		"an unknown act":                {grant(func(c *PermitChange) { c.Act = permitActCount }), BadField, "grant, refuse or revoke"},
		"a request":                     {grant(func(c *PermitChange) { c.Act, c.Until = AskPermit, 0 }), NotPermitted, "risknet permit ask"},
		"no changes":                    {func(*testNetwork) []PermitChange { return nil }, NothingToDo, "no acquirer"},
		"revoked without a grant":       {grant(func(c *PermitChange) { c.Act, c.Until, c.Reason = RevokePermit, 0, NotOffered }), NothingToDo, "is not granted"},
	} {
		t.Run(name, func(t *testing.T) {
			network := newNetworkWithCodes(t)
			res := network.mustRefuse(network.command(hub, 1, &Permits{Changes: c.changes(network)}), nil, c.want)
			if !strings.Contains(res.Refusal.Error(), c.wantText) {
				t.Errorf("the refusal %q lacks the expected text", res.Refusal)
			}
			if network.permitState("0103") != PermitNone {
				t.Error("the other change of the command was applied")
			}
		})
	}
}

func TestSetProductsValidation(t *testing.T) {
	network := newNetworkWithCodes(t)
	setProduct := func(id, name, chinese string) Refusal {
		return refusalKindOf(network.signAndApply(network.command(hub, 2, &SetProducts{Products: []Product{{id, name, chinese}}}), nil))
	}
	for _, c := range []struct {
		id, name string
		want     Refusal
	}{{"mini", "Mini program", Accepted}, {"mini", "Mini programs", Accepted}, {"mini", "Mini programs", NothingToDo}, {"mini_2", "Two", BadField}, {"ap", "Ap", BadField},
		{"app", "App", AlreadyExists}, {"Wallet", "Wallet", BadField}, {"", "None", BadField}, {"wallet", "", BadField}, {"wallet", "a\nb", BadField}} {
		if got := setProduct(c.id, c.name, "产品"); got != c.want {
			t.Errorf("%q, %q: %s, want %s", c.id, c.name, got, c.want)
		}
	}
	network.mustAccept(network.command(hub, 1, &Permits{Changes: []PermitChange{permitChange("mini", "0102", GrantPermit, network.now)}}), nil)
	for i := range MaxProducts {
		if got := setProduct("x"+string(rune('a'+i/5))+string(rune('a'+i%5)), "X", "产品"); got != Accepted {
			if all, err := LoadProducts(network.state); err != nil || got != TooMany || len(all.All()) != MaxProducts {
				t.Errorf("%d products: %s, %v", len(all.All()), got, err)
			}
			return
		}
	}
	t.Error("the number of products has no limit")
}

// A removed code can be reassigned to another institution, which must not inherit the permissions.
// So a code cannot be removed until its permissions are revoked.
func TestCodeWithPermitCannotBeRemoved(t *testing.T) {
	network := newNetworkWithCodes(t)
	network.sendPermitAct(hub, "0102", GrantPermit)
	network.mustRefuse(network.directoryCommand(false, institutionCode(0, "0102")), nil, NotPermitted)
	network.mustRefuse(network.directoryCommand(false, institutionCode(1<<KindAccount, "0102")), nil, NotPermitted)
	network.mustAccept(network.directoryCommand(false, institutionCode(1<<KindMerchant, "0102", "JIALIAN")), nil)
	network.sendPermitAct(hub, "0102", RevokePermit)
	network.mustAccept(network.directoryCommand(false, institutionCode(0, "0102")), nil)
}

// All institutions can read permissions, so a permission must not reveal the acquirer's merchants.
// Nor may it reveal the acquirer's reporting id, a pseudonym that only the hub and the auditors may
// link to the acquirer.
func TestPermitRevealsNoPseudonymOrMerchant(t *testing.T) {
	network := newNetworkWithCodes(t)
	size := len(network.log)
	network.sendPermitAct(hub, "0102", GrantPermit)
	network.sendPermitAct(hub, "0102", RevokePermit)
	var text strings.Builder
	for key, value := range network.state.records {
		if key[0] == tablePermit {
			text.WriteString(key + string(value))
		}
	}
	for _, h := range network.log[size:] {
		text.Write(h.leaf.Header)
	}
	if !strings.Contains(text.String(), "0102") {
		t.Fatal("neither the records nor the ledger entries contain the acquirer's code")
	}
	for _, a := range []actor{acquirer, wallet, auditor} {
		if strings.Contains(text.String(), string(a.id[:])) || strings.Contains(text.String(), hex.EncodeToString(a.id[:])) {
			t.Errorf("the records contain the reporting id %s", a.id)
		}
	}
	if strings.Contains(text.String(), "0102/") {
		t.Error("the records contain a merchant")
	}
}

func TestProtocol6RefusesPermits(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(6)
	network.mustAccept(network.directoryCommand(false, institutionCode(KindsWithCodes, "0102")), nil)
	before := network.state.digest()
	// Leaf reports whether the command was added to the ledger.
	if res := network.sendPermitAct(hub, "0102", GrantPermit); refusalKindOf(res) != Malformed || res.Leaf || network.state.digest() != before {
		t.Errorf("the grant was not refused as malformed, or was added to the ledger: %v", res.Refusal)
	}
	network.mustAccept(network.directoryCommand(false, institutionCode(0, "0102")), nil)
}

func TestPermitNextStepsAreTranslated(t *testing.T) {
	for _, r := range PermitReasons() {
		if english, chinese := r.NextStep(); english == "" || chinese == "" || slices.Contains([]string{english, chinese}, r.String()) {
			t.Errorf("%s: NextStep() = %q, %q; want two explanations", r, english, chinese)
		}
	}
}
