package main

import (
	"slices"

	"github.com/risknet/risknet/client"
)

// ownControl is an identifier with the institution's own advice.
type ownControl struct{ kind, value, advice string }

// exceptionsOfEachKind has every kind of identifier, and every advice.
var exceptionsOfEachKind = []ownControl{
	{"merchant", "0189/8701", "hold_funds"},
	{"store", "0189/S-8702", "delay_settlement"},
	{"terminal", "0189/T8703", "limit"},
	{"person", "CN/PASSPORT/E99918704", "step_up"},
	{"company", "91110000600037341L", "deny"},
	{"agent", "91110108551385082Q", "observe"},
	{"account", "0189/68705", "deny"},
	{"card", "4012888888881881", "deny"},
	{"phone", "+86 137 0013 8706", "step_up"},
	{"email", "excepted@controls.example", "limit"},
	{"device", "fixture-controls", "hold_funds"},
	{"ip", "198.18.7.0/24", "deny"},
	{"domain", "denied-controls.example", "deny"},
	{"url", "https://pages.controls.example/pay", "step_up"},
	{"wallet", "0x52908400098527886E0F7030069857D2E4169EE7", "deny"},
	{"mini_program", "wx0123456789ab8707", "allow"},
}

// privateEntries are imported without --sync, and without a date of expiry.
var privateEntries = []ownControl{
	{"phone", "+86 137 0013 8711", "step_up"},
	{"ip", "198.18.8.0/24", "deny"},
	{"merchant", "0189/8712", "hold_funds"},
}

// coveredIdentifiers lie within a range or a domain of the two tables above.
var coveredIdentifiers = []ownControl{
	{"ip", "198.18.7.9", "deny"},
	{"domain", "shop.denied-controls.example", "deny"},
	{"ip", "198.18.8.9", "deny"},
}

const (
	briefException   = "fixture-excepted-briefly" // has the default lifetime
	removedException = "fixture-no-longer-excepted"
	// watchedCompany is not listed. Its watch also covers the agent with the same credit code.
	watchedCompany = "914403001922038216"
)

// makeOwnControls adds exceptions, private lists and a watch.
func (s *fixtureBuilder) makeOwnControls() {
	for _, e := range exceptionsOfEachKind {
		s.run("hub", "", "override", "put", "--kind", e.kind, "--advice", e.advice, "--expires", "170d", "--by", "示例",
			"--comment", "fixture", e.value)
	}
	for _, device := range []string{briefException, removedException} {
		s.run("hub", "", "override", "put", "--kind", "device", "--advice", "deny", "--comment", "fixture", device)
	}
	s.run("hub", "", "override", "remove", "--kind", "device", removedException)
	for range 2 { // as a nightly job does
		for _, e := range privateEntries {
			s.run("hub", e.value+"\n", "list", "import", "--kind", e.kind, "--only-here", e.advice, "--source", "nightly", "--yes", "-")
		}
	}
	s.run(hubAppProfile, watchedCompany+"\n", "inbox", "watch", "--kind", "company", "-")
}

// checkedControls returns the identifiers of makeOwnControls that a check can have, with their advice.
func checkedControls() []ownControl {
	controls := []ownControl{{"device", briefException, "deny"}, {"device", removedException, "allow"}}
	for _, control := range slices.Concat(exceptionsOfEachKind, privateEntries) {
		if control.kind != "ip" {
			controls = append(controls, control)
		}
	}
	return append(controls, coveredIdentifiers...)
}

// readOwnControls records what makeOwnControls has left.
func (s *surveyor) readOwnControls(localClient *client.Client) {
	for _, control := range checkedControls() {
		s.readAdvice(localClient, control.kind, control.value)
	}
}
