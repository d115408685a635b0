package risk

import (
	"fmt"
	"slices"
	"strings"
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

// addedByProtocol8 lists what protocol 8 added. The list is complete since v0.3.0. New commands, fields
// and tables belong in protocol 9, because deployed nodes would refuse or misread them.
var addedByProtocol8 = struct {
	commands, operations, refusals, outcomes, reasons []string
	tables                                            string // sorted by byte value
	codes                                             [2]uint16
}{codes: [2]uint16{1001, 1099}, commands: []string{"undo", "stage_rules", "rollback_policy", "set_purposes", "extend"}, outcomes: []string{"undone", "restored"}, tables: "BTW"}

func TestProtocol7DoesNotChange(t *testing.T) {
	listNames := func(from, to int, name func(n int) string) (names []string) {
		for n := from; n < to; n++ {
			names = append(names, name(n))
		}
		return names
	}
	for kind, c := range map[string]struct{ got, want []string }{
		"commands":                     {listNames(35, int(commandKindCount), func(n int) string { return CommandKind(n).String() }), addedByProtocol8.commands},
		"operations of items":          {listNames(10, int(itemOpCount), func(n int) string { return fmt.Sprint(n) }), addedByProtocol8.operations},
		"refusals":                     {listNames(22, int(refusalCount), func(n int) string { return Refusal(n).String() }), addedByProtocol8.refusals},
		"outcomes":                     {listNames(15, int(statusCount), func(n int) string { return Status(n).String() }), addedByProtocol8.outcomes},
		"reasons for ending a listing": {listNames(4, len(liftNames), func(n int) string { return liftNames[n] }), addedByProtocol8.reasons},
	} {
		if ProtocolVersion == 8 && !slices.Equal(c.got, c.want) {
			t.Errorf("the %s %v are new since protocol 7, but addedByProtocol8 has %v", kind, c.got, c.want)
		}
	}
	for kind := CommandKind(35); kind < commandKindCount; kind++ {
		if kind.Protocol() < 8 {
			t.Errorf("command %s is accepted under protocol %d, whose nodes do not know it", kind, kind.Protocol())
		}
	}
	for op := ItemOp(10); op < itemOpCount; op++ {
		if op.Protocol() < 8 {
			t.Errorf("operation %d is accepted under protocol %d, whose nodes do not know it", op, op.Protocol())
		}
	}
}

// The codes 1001 to 1099 are the risk types for persons rather than merchants.
func TestProtocol7RefusesRiskCodesForPersons(t *testing.T) {
	for protocol := uint32(2); protocol <= ProtocolVersion; protocol++ {
		for code := range uint16(2000) {
			isOld, isPersonType := code <= 999, code >= addedByProtocol8.codes[0] && code <= addedByProtocol8.codes[1]
			if got, want := validateCode(code, protocol) == nil, isOld || isPersonType && protocol >= 8; got != want {
				t.Fatalf("protocol %d, code %d: got accepted = %t, want the opposite", protocol, code, got)
			}
		}
	}
}

// checkProtocolOfTable returns an error if a protocol 8 table is written under an older protocol,
// because older nodes would stop at such a record. It runs for every write in every test.
func (m *memState) checkProtocolOfTable(c Change) error {
	if strings.IndexByte(addedByProtocol8.tables, c.Key[0]) < 0 {
		return nil
	}
	if net, err := LoadNetwork(m); err != nil || net.Protocol < 8 {
		return fmt.Errorf("a record of table %c, which came with protocol 8, is written under an older one: %w", c.Key[0], err)
	}
	return nil
}
