package risk

import (
	"fmt"
	"slices"
	"testing"
)

// The commands and items of a released protocol must not change, because nodes of this protocol are
// in use.
func TestCommandsAndItemsByProtocol(t *testing.T) {
	want := map[uint32][]string{
		1: {"found", "admit", "add_key", "retire_key", "put_node", "remove_node", "listings", "publish_rules", "activate_rules",
			"rollback_rules", "open_epoch", "close_epoch", "raise_protocol", "reset_time", "item 1", "item 2", "item 3"},
		2: {"apply", "advance", "revoke_certificate", "set_policy", "set_lives", "feedback", "protect", "item 4", "item 5", "item 6", "item 7"},
		3: {"set_institution_codes", "item 8"},
		4: {"replace_hub_keys"},
		5: {"restore_rules", "switch_rule"},
		6: {"complain", "answer_complaints", "set_closed_days", "set_sealing_key", "erase", "findings", "item 9"},
		7: {"set_products", "permits", "close_days"},
		8: {"undo", "stage_rules", "rollback_policy", "set_purposes", "extend"},
		9: {"end_import", "strike_errors"},
		// Protocol 10 has no command. It lets the hub's rules read declines, frauds and refunds.
		11: {"testimony"},
		// Protocol 12 has no command. It changes the advice for transfers, payouts and refunds, and for old onboarding listings.
	}
	got := map[uint32][]string{}
	for kind := KindFoundNetwork; kind < commandKindCount; kind++ {
		got[kind.Protocol()] = append(got[kind.Protocol()], kind.String())
	}
	for op := ItemPublish; op < itemOpCount; op++ {
		got[op.Protocol()] = append(got[op.Protocol()], "item "+string('0'+rune(op)))
	}
	for protocol := uint32(1); protocol <= ProtocolVersion; protocol++ {
		if !slices.Equal(got[protocol], want[protocol]) {
			t.Errorf("protocol %d: got %v, want %v", protocol, got[protocol], want[protocol])
		}
	}
}

// New commands, operations, refusals and outcomes belong to protocol 14, because nodes of the released
// protocols would refuse or misread them. Add to this test what protocol 14 brings.
func TestReleasedProtocolsDoNotChange(t *testing.T) {
	for name, c := range map[string]struct{ got, want int }{
		"refusals":                     {int(refusalCount), 22},
		"outcomes":                     {int(statusCount), 17},
		"reasons for ending a listing": {len(liftNames), 4},
	} {
		if c.got != c.want {
			t.Errorf("there are %d %s, but protocol 11 has %d; make sure that it never records a new one", c.got, name, c.want)
		}
	}
	for kind := CommandKind(43); kind < commandKindCount; kind++ {
		if kind.Protocol() < 12 {
			t.Errorf("command %s is accepted under protocol %d, whose nodes do not know it", kind, kind.Protocol())
		}
	}
	for op := ItemOp(10); op < itemOpCount; op++ {
		if op.Protocol() < 12 {
			t.Errorf("operation %d is accepted under protocol %d, whose nodes do not know it", op, op.Protocol())
		}
	}
}

// Nodes of protocol 8 cannot decode these fields, so no node may put them into the ledger.
func TestProtocol8RefusesMarksOfImports(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	item, body := reportOn(KindPhone, 1, network.now).itemAndBody(t)
	for _, params := range []*Listings{{Import: ID{1}}, {SuspendedImport: LeafRange{1, 2}}} {
		if res := network.mustRefuse(network.command(hub, 1, params, item), []Body{body}, Malformed); res.Leaf {
			t.Errorf("%+v is in the ledger", params)
		}
	}
}

// The codes 1001 to 1099 are the risk types for persons rather than merchants.
func TestProtocol7RefusesRiskCodesForPersons(t *testing.T) {
	for protocol := uint32(2); protocol <= ProtocolVersion; protocol++ {
		for code := range uint16(2000) {
			isOld, isPersonType := code <= 999, code >= 1001 && code <= 1099
			if got, want := validateCode(code, protocol) == nil, isOld || isPersonType && protocol >= 8; got != want {
				t.Fatalf("protocol %d, code %d: got accepted = %t, want the opposite", protocol, code, got)
			}
		}
	}
}

var protocolByTable = map[byte]uint32{'B': 8, 'T': 8, 'W': 8, 'I': 9, 'U': 9}

// checkProtocolOfTable returns an error if a table is written under a protocol that lacks it, because
// older nodes would stop at such a record. It runs for every write in every test.
func (m *memState) checkProtocolOfTable(c Change) error {
	protocol, isNew := protocolByTable[c.Key[0]]
	if !isNew {
		return nil
	}
	if net, err := LoadNetwork(m); err != nil || net.Protocol < protocol {
		return fmt.Errorf("a record of table %c, which came with protocol %d, is written under an older one: %w", c.Key[0], protocol, err)
	}
	return nil
}
