package alarmtext

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// A node's status contains its alarms as texts, so they are recognized by their phrases.

// kindOf returns the element of Kinds that identifies an alarm, or "".
func kindOf(alarm string) string {
	for _, kind := range Kinds {
		if strings.Contains(alarm, i18n.KeyOf(kind).English) {
			return kind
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
