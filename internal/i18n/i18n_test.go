package i18n

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// differentArgument describes an argument that a translation lacks or formats in another way. A
// translation leaves out a word of English grammar, such as "is" or "are", with %.0s. It may use an
// argument that the English lacks, such as the Chinese name from a code table.
func differentArgument(entry Entry) string {
	chinese := verbsByArgument(entry.Chinese)
	for index, want := range verbsByArgument(entry.English) {
		got := chinese[index]
		isTextInBoth := strings.Contains("sqvw", want) && strings.Contains("sq", got)
		switch {
		case got == "":
			return fmt.Sprintf("lacks argument %d", index)
		case got == "w", got != want && got != "v" && !isTextInBoth:
			return fmt.Sprintf("formats argument %d with %%%s, but the English with %%%s", index, got, want)
		}
	}
	return ""
}

// avoidedWords maps a word to the one that docs/reference/glossary.md has for the same thing.
var avoidedWords = map[string]string{
	"你": "您", "回溯预警": "回溯提醒", "指令": "命令", "待授权": "待签",
	"撤销": "解除 (lift), 撤回 (undo), 吊销 (revoke) or 取消 (cancel)", "撤出": "解除",
	"答案": "应答", "查询编号": "决策编号", "交易编号": "交易号", "订单编号": "订单号",
	"到期日": "到期时间", "置信度": "可信度", "处置建议": "建议措施",
	"有权机关": "有权机构", "回滚": "回退", "机构代码表": "机构代码目录", "占位符": "占位值", "联署": "共同签署",
	"熔断": "自动回退", "付款人": "付款方", "收款人": "收款方",
	"保存的应答": "决策记录", "已保存应答": "决策记录", "历史应答": "决策记录", "查询记录": "决策记录",
	"日志密钥": "账本密钥 (private) or 账本公钥 (public)", "日志公钥": "账本公钥",
}

func TestEachTextHasOneTranslationWithItsArguments(t *testing.T) {
	entries, err := Entries()
	if err != nil || len(entries) == 0 {
		t.Fatalf("%d entries, %v", len(entries), err)
	}
	places := map[Key]string{}
	for _, entry := range entries {
		if other, isRepeated := places[entry.Key]; isRepeated {
			t.Errorf("%s: %s has the same text", entry.Place, other)
		}
		places[entry.Key] = entry.Place
		if entry.Chinese == "" || entry.Key.Chinese() != entry.Chinese {
			t.Errorf("%s: there is no translation", entry.Place)
		}
		if fault := differentArgument(entry); fault != "" {
			t.Errorf("%s: the translation of %q %s", entry.Place, entry.English, fault)
		}
		for avoided, preferred := range avoidedWords {
			if strings.Contains(entry.Chinese, avoided) {
				t.Errorf("%s: write %s, not %s", entry.Place, preferred, avoided)
			}
		}
	}
}

func TestUnknownTextStaysEnglish(t *testing.T) {
	if got := (Key{English: "no such text"}).Chinese(); got != "no such text" {
		t.Errorf("got %q", got)
	}
}

func TestPOFileIsRead(t *testing.T) {
	const text = "msgid \"\"\nmsgstr \"Language: zh_CN\\n\"\n\n# comment\nmsgctxt \"verb\"\nmsgid \"\"\n\"list \"\n\"\\\"it\\\"\"\nmsgstr \"列入\"\r\nmsgid \"list\"\nmsgstr \"名单\""
	want := []Entry{{Key{"verb", `list "it"`}, "列入", "a.po:5"}, {Key{"", "list"}, "名单", "a.po:10"}}
	if got, err := parsePO("a.po", text); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, bad := range []string{`"text"`, `msgstr "a"`, `msgid "a"`, "msgid \"a\"\nmsgid \"b\"", "msgid \"a\"\nmsgstr \"b\"c\"", "msgid \"a\"\nmsgid_plural \"b\"", "msgid"} {
		if entries, err := parsePO("a.po", bad); err == nil || !strings.HasPrefix(err.Error(), "a.po:") {
			t.Errorf("%q gives %q, %v", bad, entries, err)
		}
	}
}

func FuzzPO(f *testing.F) {
	f.Add("msgctxt \"a\"\nmsgid \"b\"\n\"c\"\nmsgstr \"名单\"\n")
	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := parsePO("a.po", text)
		written := "msgid \"\"\nmsgstr \"\"\n"
		for _, entry := range entries {
			written += fmt.Sprintf("msgctxt %q\nmsgid %q\nmsgstr %q\n", entry.Context, entry.English, entry.Chinese)
		}
		again, err := parsePO("a.po", written)
		if err != nil || !slices.EqualFunc(entries, again, func(a, b Entry) bool { return a.Key == b.Key && a.Chinese == b.Chinese }) {
			t.Fatalf("%q becomes %q, %v", entries, again, err)
		}
	})
}
