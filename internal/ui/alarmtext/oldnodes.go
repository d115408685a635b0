package alarmtext

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// The status of a node has its alarms as texts, in all releases.

// oldAlarms has the phrases of earlier releases for some elements of Kinds.
var oldAlarms = []struct{ phrase, kind string }{
	{"the data directory is in doubt", "{alarm}the data directory cannot be trusted"},
	{"waiting for a majority of the others that holds at least as much", "{alarm}waiting until a majority of the other voters has as much data as this node had"},
	{"what another node says of this one is ignored", "{alarm}an impossible answer of another node is ignored"},
	{"this node begins a new life", "{alarm}this node is rebuilt from the other nodes"},
	{"speaks from ", "{alarm}connects from the address "},
	{"and no third one says which is right", "{alarm}and there is no third clock to compare them with"},
	{"this node is not where its record says", "{alarm}this node does not listen at the address in its record"},
}

// kindOf returns the element of Kinds that identifies an alarm, or "".
func kindOf(alarm string) string {
	for _, kind := range Kinds {
		if strings.Contains(alarm, i18n.KeyOf(kind).English) {
			return kind
		}
	}
	for _, old := range oldAlarms {
		if strings.Contains(alarm, old.phrase) {
			return old.kind
		}
	}
	return ""
}

// IsTwoNetworks reports whether an alarm says that the network has split.
func IsTwoNetworks(alarm string) bool {
	return strings.Contains(alarm, "two networks run under one name")
}

var ruleOffPattern = regexp.MustCompile(`^the hub has turned rule (\S+) off until (\S+): `)

// RuleOff reads the alarm that every node raises while a rule is turned off.
func RuleOff(alarm string) (rule, until string, isRuleOff bool) {
	match := ruleOffPattern.FindStringSubmatch(alarm)
	if match == nil {
		return "", "", false
	}
	return match[1], match[2], true
}
