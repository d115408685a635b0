package console

import (
	"regexp"
	"time"

	"github.com/risknet/risknet/internal/alarmtext"
)

// alarmText returns an alarm in the page's language.
func (l locale) alarmText(alarm string) string { return alarmtext.Of(alarm).In(l.chinese, nil) }

// ruleOffAlarmPattern matches the alarm that every node raises while a rule is turned off.
var ruleOffAlarmPattern = regexp.MustCompile(`^the hub has turned rule (\S+) off until (\S+): `)

// describeRulesOff returns one sentence for each rule that the nodes' alarms report as turned off.
func (l locale) describeRulesOff(nodes []nodeView) (sentences []string) {
	isDescribed := map[string]bool{}
	for _, n := range nodes {
		for _, alarm := range n.Alarms {
			match := ruleOffAlarmPattern.FindStringSubmatch(alarm)
			if match == nil || isDescribed[match[1]] {
				continue
			}
			rule, until := match[1], match[2]
			if untilTime, err := time.Parse(time.RFC3339, until); err == nil {
				until = l.formatDayTimeMillis(untilTime.UnixMilli())
			}
			isDescribed[rule] = true
			sentences = append(sentences, l.translate("The hub has turned rule %s off until %s.", rule, until))
		}
	}
	return sentences
}
