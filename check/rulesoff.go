package check

import "slices"

// RuleOff is a rule that the network has temporarily turned off. Until is the time at which checks
// resume running the rule.
type RuleOff struct {
	Rule  string
	Until int64 // Unix milliseconds
}

// RulesOff returns the rules that are off now.
func (c *Checker) RulesOff() []RuleOff {
	v := c.Load()
	now := max(c.config.Now().UnixMilli(), v.Time)
	return slices.DeleteFunc(slices.Clone(v.rules.rulesOff), func(o RuleOff) bool { return o.Until <= now })
}
