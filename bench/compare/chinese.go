package main

import (
	_ "embed"
	"strings"
)

const chineseExtension = ".zh-CN.md"

//go:embed page.zh-CN.tmpl
var chineseTemplate string

// chineseTerms translates the units, peers and machines of the raw results, and the notes in a table's cells.
var chineseTerms = strings.NewReplacer(
	" cores (", " 核 (", " and ", "、", " to ", " 至 ",
	" bytes", " 字节", " allocations", " 次", " decisions", " 条", " requests", " 个请求", " % of a core", "%（单核）",
	"no counters", "无自定义指标",
	" failed**: ", " 次失败**：", " failed**", " 次失败**", "failed", "失败", "not measured", "未测量",
)

func (m *measurement) chinesePage() ([]byte, error) {
	page, err := m.render(chineseTemplate)
	return []byte(chineseTerms.Replace(string(page))), err
}
