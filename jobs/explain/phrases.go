package explain

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// A node's status contains its alarms as texts, so they are recognized by their phrases.

// kindOfAlarm returns the element of AlarmKinds that identifies an alarm, or "".
func kindOfAlarm(alarm string) string {
	for _, kind := range AlarmKinds {
		if strings.Contains(alarm, i18n.KeyOf(kind).English) {
			return kind
		}
	}
	return ""
}

// IsTwoNetworksAlarm reports whether an alarm says that the network has split.
func IsTwoNetworksAlarm(alarm string) bool {
	return strings.Contains(alarm, "two networks run under one name")
}

var ruleOffPattern = regexp.MustCompile(`^the hub has turned rule (\S+) off until (\S+): `)

// RuleOffAlarm reads the alarm that every node raises while a rule is turned off.
func RuleOffAlarm(alarm string) (rule, until string, isRuleOff bool) {
	match := ruleOffPattern.FindStringSubmatch(alarm)
	if match == nil {
		return "", "", false
	}
	return match[1], match[2], true
}
