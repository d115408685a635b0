package risk

import "testing"

func TestRefusalIsOneSentenceInEachLanguage(t *testing.T) {
	for _, c := range []struct {
		refusal          error
		english, chinese string
	}{
		{KindActivateRules.refuseRole(),
			"not_permitted: author: only the hub may activate rule sets; use a profile with the required role",
			"author：只有清算机构可以启用规则集；请改用具有相应角色的配置文件"},
		{KindUndo.refuseRole(),
			"not_permitted: author: only the hub and members may undo changes to listings; use a profile with the required role",
			"author：只有清算机构和成员机构可以撤回名单变更；请改用具有相应角色的配置文件"},
		{(&InstitutionName{Name: "a/b"}).validate(ProtocolVersion),
			`bad_field: name: "a/b" has a slash or a control character; use only the part of the identifier before the slash`,
			`name："a/b" 含有斜杠或控制字符；请只填写标识中斜杠之前的部分`},
		{refuse(BadField, "may_stop", "must be above 0%% and at most 100%% of all payments"),
			"bad_field: may_stop: must be above 0% and at most 100% of all payments",
			"may_stop：必须大于全部交易的 0%，且不超过 100%"},
	} {
		if refusal := c.refusal.(*Error); refusal.Error() != c.english || refusal.Chinese() != c.chinese {
			t.Errorf("got %q and %q, want %q and %q", refusal, refusal.Chinese(), c.english, c.chinese)
		}
	}
}

func TestWeightInChineseAllocatesOnlyItsResult(t *testing.T) {
	weight := &Weight{Origins: 2, Authority: true, Confidence: 900, AtMost: Deny, Policy: 300}
	var text string
	allocations := testing.AllocsPerRun(10, func() { text = weight.Chinese() })
	if want := "2 个独立来源，含有权机构；可信度 900/1000，最多可建议拒绝（共享策略 300）"; text != want || allocations > 1 {
		t.Errorf("got %q with %v allocations", text, allocations)
	}
}
