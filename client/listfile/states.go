package listfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/wallclock"
)

// Words for the state of a row in a list. Words that can also be the state of a merchant or an
// account, such as 停用 and closed, are missing: a merchant may have been closed because it was
// listed.
var (
	listedStates = wordSet("1 y yes true t on active current valid enabled listed effective in_force black blacklist blacklisted blocklist grey gray greylist watch watchlist hint " +
		"add added insert create new update upsert 新增 增加 添加 修改 更新 属实 查实 已查实 核实 已核实 确认 已确认 确认欺诈 " +
		"是 真 生效 生效中 已生效 有效 有效期内 正常 在列 列入 已列入 在册 启用 已启用 未解除 未移除 未移出 未失效 未过期 未撤销 未删除 黑 黑名单 灰 灰名单 关注 关注名单 观察名单")
	unlistedStates = wordSet("0 n no false f off inactive invalid lifted removed revoked expired deleted withdrawn ended cleared released delisted unlisted obsolete archived white whitelist whitelisted allowlist allow_list false_positive " +
		"remove delete del drop not_fraud 不属实 查否 未查实 查无实据 排除 已排除 排除嫌疑 非欺诈 误判 " +
		"否 假 未生效 失效 已失效 无效 解除 已解除 解除名单 撤销 已撤销 撤回 已撤回 撤出 已撤出 移除 已移除 移出 已移出 删除 已删除 作废 已作废 过期 已过期 到期 已到期 终止 已终止 已结束 不在列 未列入 " +
		"白 白名单 误报 申诉成立 申诉成功 申诉通过")
	yesWords = wordSet("1 y yes true t on 是 真")
	noWords  = wordSet("0 n no false f off 否 假")
)

func wordSet(text string) map[string]bool {
	all := map[string]bool{}
	for word := range strings.FieldsSeq(text) {
		all[word] = true
	}
	return all
}

// isStateWord reports whether the title of a column of states can also be the value of a cell in
// such a column, such as active.
func isStateWord(text string) bool {
	return listedStates[PlainTitle(text)] || unlistedStates[PlainTitle(text)] || accusations[PlainTitle(text)]
}

// isListedState reports whether a row must be listed, according to its cell in a column of states.
// It counts the rows that are left out, and records unknown words.
func (r *RowReader) isListedState(helper *helperColumn, cell string) bool {
	word := PlainTitle(normaliseCell(cell))
	isEnded := unlistedStates[word]
	if helper.Field == helperEnded && (yesWords[word] || noWords[word]) {
		isEnded = yesWords[word]
	} else if helper.Field == helperEnded && r.isPastDate(cell) {
		isEnded, word = true, "a date that has passed"
	}
	switch {
	case isEnded:
		if r.leftOut == nil {
			r.leftOut = map[string]int{}
		}
		r.leftOut[fmt.Sprintf("%s: %s", helper.Name, word)]++
		return false
	case word != "" && !listedStates[word] && !noWords[word]:
		r.recordUnknownState(helper.Name, word)
	}
	return true
}

// isPastDate reports whether a cell is a date in the past. Some lists have a column called deleted
// that contains the date.
func (r *RowReader) isPastDate(cell string) bool {
	span, err := ParseSpan(normaliseCell(cell), r.Zone())
	return err == nil && span.Last > 0 && span.Last < wallclock.Now().UnixMilli()
}

// maxUnknownStates is the largest number of words in [RowReader.UnknownStates].
const maxUnknownStates = 5

func (r *RowReader) recordUnknownState(title, word string) {
	entry := fmt.Sprintf("%s: %s", title, word)
	if len(r.UnknownStates) < maxUnknownStates && !slices.Contains(r.UnknownStates, entry) {
		r.UnknownStates = append(r.UnknownStates, entry)
	}
}
